"""Runs the examples of a page of the manual, and compares their complete output with the page.

The examples under one `##` heading run in order, in one directory:

* A `python` block that starts with `# NAME.py` is saved as that file.
* Any other `python` block is run. The `text` block after it is its output.
* In a `console` block, each `$` line is run in a shell, and the lines below it are its output.
  A command that fails is followed by `# exit code N`.
"""

import contextlib
import io
import lzma
import os
import re
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Final

import pytest

ROOT: Final = Path(__file__).resolve().parents[2]
DOCS: Final = ROOT / "docs"
LOBSTER_SAMPLE: Final = "AAPL_2012-06-21_34200000_37800000_message_50.csv"
_SHARED: Final = Path(os.environ.get("OMS_SHARED", str(ROOT.parent / "shared")))
_BLOCK: Final = re.compile(r"^ *```(\w+)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
_HEADING_OR_BLOCK: Final = re.compile(rf"^#+ ([^\n]+)$|{_BLOCK.pattern}", _BLOCK.flags)
_FILE: Final = re.compile(r"# (\w+\.py)\n")
_EXIT_CODE: Final = re.compile(r"# exit code (\d)$")
# The numbers in these places depend on the speed of the host.
_TIMING: Final = re.compile(
    r"^(?:rate|acceptance|node n\d)  .*|(?<=passed in )\S+|(?<= requests, )\d+ s", re.MULTILINE
)


def code_blocks(name: str) -> list[tuple[str, str]]:
    """Return the language and the unindented text of each block of a page."""
    return _blocks((DOCS / name).read_text(encoding="utf-8"))


def _blocks(text: str) -> list[tuple[str, str]]:
    return [(language, textwrap.dedent(block)) for language, block in _BLOCK.findall(text)]


def blocks_by_heading(path: str) -> list[tuple[str, str, str]]:
    """Return the nearest heading, the language and the text of each block of a page.

    `path` is relative to the repository, as in the two functions below.
    """
    found, heading = [], ""
    for match in _HEADING_OR_BLOCK.finditer((ROOT / path).read_text(encoding="utf-8")):
        if match[1]:
            heading = match[1]
        else:
            found.append((heading, match[2], textwrap.dedent(match[3])))
    return found


def shown_text(path: str, heading: str, language: str = "text") -> str:
    """Return the only block of a language under a heading."""
    [text] = [text for *place, text in blocks_by_heading(path) if place == [heading, language]]
    return text


def shown_command(path: str, heading: str) -> tuple[list[str], str]:
    """Return the arguments and the output of the only `oms` command under a heading."""
    command, _, output = shown_text(path, heading, "console").partition("\n")
    prompt, program, *arguments = shlex.split(command)
    assert (prompt, program) == ("$", "oms")
    return arguments, output


def assert_same_output(shown: str, printed: str, varying: str) -> None:
    """Compare two outputs, except for the parts that match the regular expression `varying`."""
    expected, actual = (re.sub(varying, "#", _normalized(text)) for text in (shown, printed))
    assert actual == expected, f"the page shows:\n{shown}\nbut the output is:\n{printed}"


def python_examples(name: str) -> list[tuple[str, str]]:
    """Return each Python block with its output, which is the text block after it, if any."""
    blocks = code_blocks(name)
    pairs = zip(blocks, [*blocks[1:], ("", "")], strict=True)
    return [
        (code, output if following == "text" else "")
        for (language, code), (following, output) in pairs
        if language == "python"
    ]


def sections(name: str) -> dict[str, str]:
    """Return each section of a page that has examples, by its heading."""
    page = (DOCS / name).read_text(encoding="utf-8")
    introduction, *parts = re.split(r"^## (.+)$", page, flags=re.MULTILINE)
    found = {"": introduction, **dict(zip(parts[::2], parts[1::2], strict=True))}
    return {title: text for title, text in found.items() if re.search("```(python|console)", text)}


def check_examples(section: str, directory: Path) -> None:
    if LOBSTER_SAMPLE in section:
        _extract_lobster_sample(directory)
    results = list(run_examples(section, directory))
    assert results, "the section has no example that runs"
    for example, shown, printed in results:
        assert _normalized(printed) == _normalized(shown), example


def run_examples(section: str, directory: Path) -> Iterator[tuple[str, str, str]]:
    """Yield each example, the output that the page shows, and the actual output."""
    blocks = _blocks(section)
    for (kind, text), following in zip(blocks, [*blocks[1:], ("", "")], strict=True):
        if kind == "python" and (file := _FILE.match(text)):
            (directory / file[1]).write_text(text, encoding="utf-8")
        elif kind == "python":
            shown = following[1] if following[0] == "text" else ""
            yield text, shown, _run_python(text, directory)
        elif kind == "console":
            _, *parts = re.split(r"^\$ (.+)\n", text, flags=re.MULTILINE)
            for command, shown in zip(parts[::2], parts[1::2], strict=True):
                yield command, shown, _run_command(command, directory)


def _run_python(code: str, directory: Path) -> str:
    with contextlib.chdir(directory), contextlib.redirect_stdout(io.StringIO()) as output:
        exec(compile(code, "example", "exec"), {})
    return output.getvalue()


def _run_command(command: str, directory: Path) -> str:
    environment = dict(
        os.environ,
        PATH=f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        PYTHONPATH=str(ROOT),
        PYTHONUNBUFFERED="1",
        PYTEST_DISABLE_PLUGIN_AUTOLOAD="1",
        PYTEST_ADDOPTS="-p pytest_quorate.venue -p pytest_quorate.lab --color=no",
        COLUMNS="80",
    )
    done = subprocess.run(
        command, shell=True, cwd=directory, env=environment, text=True, check=False,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    )  # fmt: skip
    code = _EXIT_CODE.search(command)
    assert done.returncode == (int(code[1]) if code else 0), f"$ {command}\n{done.stdout}"
    return done.stdout


def _normalized(text: str) -> str:
    """Remove trailing spaces, and mask the numbers that differ from run to run."""
    text = re.sub(r" +$", "", text, flags=re.MULTILINE)
    return _TIMING.sub(lambda found: re.sub(r"\b[0-9a-f]{16}\b|\b\d[\d,.]*", "N", found[0]), text)


def _extract_lobster_sample(directory: Path) -> None:
    sample = _SHARED / "data" / f"{LOBSTER_SAMPLE}.xz"
    if not sample.exists():
        pytest.skip(f"no {sample.name}; set OMS_SHARED to the folder that has data/")
    (directory / LOBSTER_SAMPLE).write_bytes(lzma.decompress(sample.read_bytes()))
