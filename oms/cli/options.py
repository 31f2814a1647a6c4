"""Options that several verbs have, each with one name and one help text.

A venue is named by a folder: a data folder for one on this machine (`--data`, `OMS_DATA`), an
operator's folder for one on other machines (`--cluster`, `OMS_CLUSTER`). Either option takes either
folder. `Data` is for verbs that send requests to a venue, `Folder` for verbs that read or write its
files on this machine; with only an operator's folder these say where the files are.
"""

import functools
import inspect
from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Final

import typer

VENUE: Final = typer.Option(
    "--data",
    "--cluster",
    metavar="DIR",
    help="The venue's data directory, or the operator's directory of a venue on several hosts. "
    " [env var: OMS_DATA or OMS_CLUSTER]",
    envvar=["OMS_CLUSTER", "OMS_DATA"],
    show_envvar=False,  # a list of variables would not help where the option is missing
)
Data = Annotated[Path, VENUE]
Folder = Annotated[
    Path,
    typer.Option(
        "--data",
        metavar="DIR",
        help="The venue's data directory on this host.  [env var: OMS_DATA]",
        envvar=["OMS_DATA", "OMS_CLUSTER"],
        show_envvar=False,
    ),
]
Json = Annotated[bool, typer.Option("--json", help="Print JSON instead of text.")]
KeepsCredentials = Annotated[
    bool,
    typer.Option(
        "--keep-credentials",
        help="With --from: keep the backup's passwords and keys, including those that were revoked"
        " after it (default: revoke the keys, and write new passwords to new-passwords.txt).",
    ),
]
NodeOfLog = Annotated[
    str | None,
    typer.Option("--node", help="The node whose log is read (default: the most complete one)."),
]
NodeOfOutputs = Annotated[
    str | None,
    typer.Option(
        "--node", help="The node whose event log is read (default: the most complete one)."
    ),
]
JsonLines = Annotated[bool, typer.Option("--json", help="Print JSON lines instead of text.")]


def with_options(  # type: ignore[explicit-any]  # any verb
    verb: Callable[..., None],
) -> Callable[..., None]:
    """Make an option of each field of the class that a verb's parameter `wanted` has."""
    own = inspect.signature(verb).parameters
    options = inspect.signature(own["wanted"].annotation).parameters

    @functools.wraps(verb)
    def verb_with_options(*given: object, **named: object) -> None:
        wanted = {name: named.pop(name) for name in options if name in named}
        verb(*given, wanted=own["wanted"].annotation(**wanted), **named)

    listed: list[inspect.Parameter] = []
    for name, one in own.items():
        its = options.values() if name == "wanted" else [one]
        listed += [option.replace(kind=one.kind) for option in its]
    declare_parameters(verb_with_options, listed)
    return verb_with_options


def declare_parameters(function: object, parameters: list[inspect.Parameter]) -> None:
    """Replace a function's parameters for Typer, which reads the signature and the annotations."""
    function.__signature__ = inspect.Signature(parameters)  # type: ignore[attr-defined]
    function.__annotations__ = {one.name: one.annotation for one in parameters}
