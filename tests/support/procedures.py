"""Reads the procedures of the manual, and types them into a shell.

Used by tests/integration/test_procedures_*.py. A procedure is a `###` heading under `## Procedures`
with `console` blocks: a line with `$` is a command, `# exit code N` behind it what it must end
with, the lines under it what it prints. `...` stands for anything: alone on a line for any number
of lines. A capital word that is not known yet (FILE, N, HASH) is learned where it is printed.
"""

import os
import re
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from tests.support.oms_command import NODE_MODULE, oms_here

ROOT: Final = Path(__file__).resolve().parents[2]
COMMAND_S: Final = 240  # a line of the page may start fifteen programs, on a busy machine
_UNKNOWN: Final = re.compile(r"\b(?:FILE|N|HASH|DATE|BACKUP|EVIDENCE|ELSEWHERE)\b")
_OF_A_SHELL: Final = frozenset("|<>;&*`(")
_NODE: Final = re.compile(r"\bn[1-9]\b")
# Printed when another program, the venue's own history for one, is at the tables at that moment.
_ASIDE: Final = "waiting for another process that is writing the reporting database\n"
_EXIT_CODE: Final = re.compile(r"\s+# exit code (\d)$")


@dataclass(frozen=True)
class Step:
    """One command, and what the page shows for it."""

    command: str
    exit_code: int
    prints: tuple[str, ...]


def read_page(name: str) -> str:
    """The text of a page in docs/."""
    return (ROOT / "docs" / name).read_text(encoding="utf-8")


def all_procedures() -> dict[str, list[Step]]:
    """The procedures of every page that has a heading `## Procedures`."""
    pages = sorted((ROOT / "docs").glob("*.md"))
    found = [procedures(page.read_text(encoding="utf-8")) for page in pages]
    return {title: steps for page in found for title, steps in page.items()}


def procedures(page: str) -> dict[str, list[Step]]:
    """Every procedure of a page, by its heading."""
    part = page.partition("\n## Procedures\n")[2].partition("\n## ")[0]
    _, *pieces = re.split(r"^### (.+)$", part, flags=re.MULTILINE)
    return {title: _steps(text) for title, text in zip(pieces[::2], pieces[1::2], strict=True)}


def in_text(page: str, program: str) -> list[str]:
    """What a page's sentences and tables have of a program's commands, each once."""
    text = re.sub(r"^ *```.*?^ *```", "", page, flags=re.MULTILINE | re.DOTALL)
    return list(dict.fromkeys(re.findall(rf"`({program} [^`\n]+)`", text)))


def console_blocks(text: str) -> list[str]:
    """The content of each `console` block, which may be indented as part of a list item."""
    blocks = re.findall(r"^ *```console\n(.*?)^ *```", text, re.MULTILINE | re.DOTALL)
    return [textwrap.dedent(block) for block in blocks]


def _steps(text: str) -> list[Step]:
    steps: list[Step] = []
    for block in console_blocks(text):
        _, *pieces = re.split(r"^\$ (.+)$", block, flags=re.MULTILINE)
        for line, printed in zip(pieces[::2], pieces[1::2], strict=True):
            code = _EXIT_CODE.search(line)
            steps.append(
                Step(
                    command=_EXIT_CODE.sub("", line),
                    exit_code=int(code[1]) if code else 0,
                    prints=tuple(printed.strip("\n").splitlines()),
                )
            )
    return steps


class Terminal:
    """An operator's shell: `oms` is on the path, and knows the data folder."""

    def __init__(
        self, folder: Path, data: Path, *, node_module: str = "oms.venue.node.main"
    ) -> None:
        self._procedures = all_procedures()
        self._folder = folder
        program = folder / "bin" / "oms"
        program.parent.mkdir()
        program.write_text(f'#!/bin/sh\nexec {sys.executable} -m tests.support.oms_command "$@"\n')
        program.chmod(0o755)
        self._environment = dict(
            os.environ,
            PATH=f"{program.parent}:{os.environ['PATH']}",
            PYTHONPATH=str(ROOT),
            OMS_DATA=str(data),
            **{NODE_MODULE: node_module},
            LC_ALL="C",
        )

    def follow(
        self,
        title: str,
        words: Mapping[str, str] | None = None,
        *,
        meanwhile: Mapping[str, Callable[[], None]] | None = None,
    ) -> dict[str, str]:
        """Type a procedure, from its first command to its last, and compare what comes back.

        `words` has what a capital word or a node's name stands for here; `meanwhile` has what
        happens outside once a command that begins so was typed. Returns the words, those that
        were learned included.
        """
        known = dict(words or {})
        happened: set[str] = set()
        for step in self._procedures[title]:
            self._type(step, known)
            for beginning, action in (meanwhile or {}).items():
                if step.command.startswith(beginning) and beginning not in happened:
                    happened.add(beginning)
                    action()
        assert happened == set(meanwhile or {}), "every command that something waited for came"
        return known

    def run(self, command: str) -> subprocess.CompletedProcess[str]:
        """One command line; `oms` alone runs in this process."""
        words = shlex.split(command)
        if words[0] == "oms" and not set(command) & _OF_A_SHELL:
            data = self._environment["OMS_DATA"]
            words = [word.replace("$OMS_DATA", data) for word in words]
            return oms_here(*words[1:], environment=self._environment, is_merged=True)
        return subprocess.run(
            ["bash", "-c", command],
            env=self._environment,
            cwd=self._folder,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=COMMAND_S,
            check=False,
        )

    def _type(self, step: Step, known: dict[str, str]) -> None:
        command = _put_in(step.command, known)
        assert not _UNKNOWN.search(command), f"nothing told what to put in: {command}"
        done = self.run(command)
        said = "".join(f"{line.rstrip()}\n" for line in done.stdout.splitlines())
        said = said.replace(_ASIDE, "")
        found = re.fullmatch(_pattern(step.prints, known), said)
        report = f"$ {command}\n{said}exit code {done.returncode}, wanted:\n" + "\n".join(
            (*step.prints, f"exit code {step.exit_code}")
        )
        assert done.returncode == step.exit_code, report
        assert found is not None, report
        known |= found.groupdict()


def is_as_shown(shown: str, output: str) -> bool:
    """Whether a command's output matches the lines that a page shows, with their `...`."""
    pattern = _pattern(tuple(shown.strip().splitlines()), {})
    return re.fullmatch(pattern, f"{output.strip()}\n") is not None


def _put_in(text: str, known: Mapping[str, str]) -> str:
    text = _UNKNOWN.sub(lambda match: known.get(match[0], match[0]), text)
    return _NODE.sub(lambda match: known.get(match[0], match[0]), text)


def _pattern(prints: tuple[str, ...], known: Mapping[str, str]) -> str:
    """A regular expression for all that a command prints."""
    parts: list[str] = []
    learned: set[str] = set()
    for line in prints:
        if line.strip() == "...":
            parts.append(r"(?:.*\n)*?")
            continue
        pattern = re.escape(_put_in(line, known)).replace(r"\.\.\.", ".*")
        for word in _UNKNOWN.findall(_put_in(line, known)):
            again = f"(?P={word})" if word in learned else rf"(?P<{word}>[\w.-]+)"
            pattern = re.sub(rf"\b{word}\b", again.replace("\\", r"\\"), pattern, count=1)
            learned.add(word)
        parts.append(f"{pattern}\n")
    return "".join(parts)
