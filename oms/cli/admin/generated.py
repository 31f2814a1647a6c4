"""Builds the commands of `oms admin` from the definitions in `oms.admin.operations`."""

import inspect
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Final

import typer
from typer.core import TyperCommand

from oms.admin import fields
from oms.admin.defined.keys import AddApiKey, AddPublicKey, RevokeCredential
from oms.admin.defined.users import AddUser
from oms.admin.invalid import wrong
from oms.admin.operation import Definition, Operation, Result
from oms.admin.operations import OPERATIONS
from oms.cli.admin import trader_import, user
from oms.cli.admin.administrator import perform
from oms.cli.admin.verbs import GROUPS
from oms.cli.options import Data, declare_parameters
from oms.runtime.datafiles.limits import BeyondLimit, read_line

if TYPE_CHECKING:  # as in later.py
    from typer._click.core import Context

Values = dict[str, object]
# A number above these limits is a usage error, like a number above any small limit.
_USAGE_MAX: Final = {"key": (1 << 64) - 1, "max_day_fills": fields.I64_MAX}
_NEGATIVE: Final = re.compile(r"-\.?\d")
_KEYWORD: Final = inspect.Parameter.KEYWORD_ONLY
# These functions adapt the command line's input before it is validated.
_ADAPTERS: Final[dict[type[Definition], Callable[[Values], None]]] = {
    AddPublicKey: user.read_key_file,
    AddUser: user.require_account_or_role,
}
# These commands do more than perform their operation.
_WRITTEN: Final[dict[type[Definition], object]] = {
    AddApiKey: user.api_key_add,
    RevokeCredential: user.keys,
}


class _WithAmount(TyperCommand):
    """A command with an amount that may be negative: -100 is an amount, and --curency a mistake."""

    def parse_args(self, ctx: Context, args: list[str]) -> list[str]:
        """Read unknown options as arguments only if one of them is a number."""
        ctx.ignore_unknown_options = any(map(_NEGATIVE.match, args))
        return super().parse_args(ctx, args)


def app_of(word: str) -> typer.Typer:
    """Return an app with the commands whose first word is `word`."""
    apps = {"": typer.Typer()}
    for kind in OPERATIONS.values():
        *groups, name = words = kind.about.words.split()
        if words[0] != word:
            continue
        path = ""
        for group in groups:
            parent, path = apps[path], f"{path} {group}".strip()
            if path not in apps:
                apps[path] = typer.Typer(help=GROUPS[path], no_args_is_help=True)
                parent.add_typer(apps[path], name=group)
        has_amount = any(one.is_argument and one.is_decimal for one in fields.fields_of(kind))
        function = _WRITTEN.get(kind) or command_function(kind, _performer(kind))
        assert callable(function)
        apps[path].command(name, cls=_WithAmount if has_amount else None)(function)
    if word == "trader":
        apps[word].command("import")(trader_import.import_traders)
    return apps[""]


def _performer(kind: type[Operation[Result]]) -> Callable[[Path, Values], None]:
    def run(data: Path, values: Values) -> None:
        if adapt := _ADAPTERS.get(kind):
            adapt(values)
        result = perform(data, fields.parse(kind, values))
        if password := getattr(result, "password", None):
            print(f"password {password}  (shown only once)")

    return run


def command_function(  # type: ignore[explicit-any]  # Typer reads the signature.
    kind: type[Definition], run: Callable[[Path, Values], None], *more: inspect.Parameter
) -> Callable[..., None]:
    """Return a function for Typer that calls `run` with the values of the fields and of `more`."""

    def command(data: Path, **typed: object) -> None:
        values = {one.name: typed[one.name] for one in more}
        for field in fields.fields_of(kind):
            if (value := _value(field, typed[field.name])) is not None:
                values[field.name] = value
        run(data, values)

    data = inspect.Parameter("data", _KEYWORD, annotation=Data)
    declare_parameters(command, [data, *_parameters(kind), *more])
    command.__doc__ = kind.__doc__
    return command


def _parameters(kind: type[Definition]) -> Iterator[inspect.Parameter]:
    for field in fields.fields_of(kind):
        hint, default, text = field.kind, field.default, field.meta.description or ""
        flags, metavar = field.flags, None
        if field.is_secret:
            hint, default, flags = bool, False, (f"{flags[0]}-stdin",)
            text = f"Read the {field.name} from standard input instead of generating one."
        elif hint == dict[str, str]:
            hint, metavar = list[str], "SYMBOL=QUANTITY"
        if hint == list[str] and not field.is_argument:
            default, text = None, f"{text} Repeat the option for several."
        low, high = field.meta.ge, field.meta.le
        high = high if high is not None and high < fields.U32_MAX else _USAGE_MAX.get(field.name)
        declared = (
            typer.Argument(help=text, min=low, max=high)
            if field.is_argument
            else typer.Option(*flags, help=text, min=low, max=high, metavar=metavar)
        )
        annotation = Annotated[hint, declared]  # type: ignore[valid-type]
        yield inspect.Parameter(field.name, _KEYWORD, default=default, annotation=annotation)


def _value(field: fields.Field, typed: object) -> object:
    """Convert what was typed to the field's value. None means that the field was omitted."""
    if field.is_secret:
        try:
            return read_line(typer.get_text_stream("stdin"), 1).strip() if typed else None
        except BeyondLimit as error:
            raise wrong("cannot read standard input", str(error), field.name) from None
    if field.kind == dict[str, str] and isinstance(typed, list):
        pairs = {symbol: quantity for symbol, _, quantity in (t.rpartition("=") for t in typed)}
        if "" in pairs or len(pairs) < len(typed):
            why = "each value must have the form SYMBOL=QUANTITY, and name a different symbol"
            raise wrong(f"invalid {field.flags[0]}", why, field.name)
        return pairs
    return typed
