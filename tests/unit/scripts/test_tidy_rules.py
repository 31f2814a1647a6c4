"""Each house rule fires on a small bad sample, and not on the good one beside it."""

from pathlib import Path

import pytest

from scripts import tidy
from scripts.house_rules import documents, folders, layers, programs, wording
from scripts.house_rules.findings import MESSAGES
from scripts.house_rules.sources import Source

TABLE = folders.load_table(Path(__file__).parents[3] / "scripts" / "tidy.toml")
HEADER = '"""What it is for."""\n'


def rules(path: str, text: str) -> list[str]:
    """Names of the rules that `text` at `path` breaks, in order of line."""
    return [found.rule for found in sorted(tidy.check_source(Source(path, text), TABLE))]


@pytest.mark.parametrize(
    ("path", "line", "rule"),
    [
        ("oms/wire/soupbin.py", "from oms.venue.node import loop", "imports"),
        ("oms/wire/soupbin.py", "from ..node import loop", "imports"),
        ("oms/_core/ladder.pyx", "from oms.venue.node cimport loop", "imports"),
        ("oms/_core/books/ladder.pxd", "cimport oms.venue.node.loop as loop", "imports"),
        ("oms/_core/ladder.pxi", "from oms.venue.node.loop cimport (run,\n    stop)", "imports"),
        ("oms/client/aio.py", "import oms._core.engine", "separation"),
        ("oms/check/judge.py", "from oms.venue.node import loop", "separation"),
        ("oms/venue/node/loop.py", "from oms.testvenue import controls", "layers"),
        ("oms/venue/node/loop.py", "from oms.venue import timetable", "layers"),
        ("oms/local/site.py", "from oms.local.backup import copying", "layers"),
        ("oms/check/judge.py", "from oms.check.chaos import arena", "layers"),
        ("gateways/binary/session.py", "from oms.wire.transport import sockets", "imports"),
        ("oms/venue/plane/node.pyx", "from oms.venue.node cimport loop", "layers"),
        ("oms/lab/market.py", "import oms.cli.admin.administrator", "layers"),
        ("oms/reference/trading/day.py", "import oms._core.engine", "layers"),
        (
            "gateways/binary/server.py",
            "def f():\n    from oms.venue.replication import port",
            "separation",
        ),
        ("oms/_core/ladder.pyx", "import time", "pure"),
        ("oms/wire/soupbin.py", "from os import path", "pure"),
        ("gateways/binary/session.py", "import asyncio", "pure"),
        ("oms/wire/soupbin.py", "import zmq", "libraries"),
        ("oms/venue/node/loop.py", "from pysyncobj import SyncObj", "pysyncobj"),
        ("tests/unit/test_a.py", "import pickle", "pickle"),
        ("oms/venue/replication/journal.py", "from pysyncobj import pickle", "pickle"),
        ("gateways/api/fills.py", 'QUERY = "SELECT 1"', "sql"),
        ("gateways/api/fills.py", 'PART = "JOIN kinds USING (kind)"', "sql"),
        ("gateways/api/fills.py", 'PART = "AND o.day = :day"', "sql"),
        ("oms/cli/fills.py", "store.db.execute(QUERY)", "sql"),
        ("oms/cli/fills.py", "import sqlite3\nconnection.executemany(QUERY, rows)", "sql"),
        ("oms/_core/ladder.pyx", "DEF SIZE = 4", "old-cython"),
        ("oms/_core/ladder.pyx", "IF WINDOWS:\n    pass", "old-cython"),
        ("oms/_core/ladder.pyx", "cdef int best(Side* side) nogil:\n    return 0", "contract"),
        (
            "oms/_core/books/ladder.pxd",
            "cdef int best(Side* side,\n              int64 tick)",
            "contract",
        ),
        ("oms/_core/ladder.pyx", "cdef object* best(Side* side):\n    pass", "contract"),
        ("oms/_core/ladder.pyx", "cdef double mid = 0", "floats"),
        ("gateways/binary/session.py", "x = 1.5", "floats"),
        ("gateways/binary/session.py", "x = float(1)", "floats"),
        ("oms/venue/node/loop.py", "def f():\n    return socket.socket(1)", "sockets"),
        ("oms/venue/node/loop.py", "puller = context.socket(zmq.PULL)", "sockets"),
        ("oms/venue/node/loop.py", "last_px = 1", "names"),
        ("oms/venue/node/loop.py", "def amend_order(): ...", "names"),
        ("oms/venue/node/loop.py", "def f(uid): ...", "names"),
        ("oms/venue/node/utils.py", "", "homeless"),
        ("oms/misc/loop.py", "", "folders"),
        ("oms/venue/node/__init__.py", "from oms.venue.node.loop import run", "init"),
        ("oms/venue/node/loop.py", "# TO" + "DO: later", "unfinished"),
        ("oms/venue/node/loop.py", "x = '" + "a" * 100 + "'", "columns"),
        ("oms/venue/node/loop.py", "x = 1\n" * 601, "size"),
    ],
)
def test_a_rule_fires(path: str, line: str, rule: str) -> None:
    """A rule that cannot fire protects nothing."""
    assert rule in rules(path, HEADER + line + "\n")


@pytest.mark.parametrize(
    ("path", "text"),
    [
        ("oms/venue/node/loop.py", "import oms\nfrom oms.wire import frames\nimport time"),
        ("gateways/binary/server.py", "from oms.gateways.binary import session\nimport asyncio"),
        ("oms/_core/engine.pyx", "from oms.messages.link import Totals"),
        ("oms/_core/ladder.pyx", "cdef int best(Side* side) noexcept nogil:\n    return 0"),
        ("oms/_core/ladder.pyx", "cdef inline int64 best(int a) except? -1 nogil:\n    return 0"),
        ("oms/_core/ladder.pyx", "cdef bytes text(self):\n    return b''"),
        ("oms/_core/ladder.pyx", "cdef int tick = best(side)"),
        ("oms/_core/ladder.pyx", "cdef class Side:\n    cdef Side other(self):\n        pass"),
        ("oms/_core/ladder.pyx", "cdef class Ladder:\n    cdef int[4] lanes"),
        ("oms/_core/ladder.pyx", "# a double is never used\nx = 'float'"),
        ("oms/_core/books/ladder.pxd", 'cdef extern from "x.h" nogil:\n    int f(int a)'),
        ("oms/venue/node/loop.py", "if future.cancelled(): ..."),
        ("oms/venue/node/loop.py", "text = 'context.socket()'"),
        ("oms/venue/node/loop.py", "x = '" + "a" * 94 + "'"),
        ("oms/venue/history/queries/fills.py", 'db.execute("SELECT 1")'),
        ("oms/cli/fills.py", "session.execute(command)"),
        ("tests/unit/test_a.py", "import pysyncobj, zmq"),
        ("oms/venue/node/__init__.py", ""),
    ],
)
def test_a_good_file_breaks_no_rule(path: str, text: str) -> None:
    """A rule that fires on good code is switched off by the first person it annoys."""
    assert rules(path, HEADER + text + "\n") == []


def test_a_cython_file_without_header_is_found() -> None:
    """The header is the contract of a file nobody may open."""
    assert rules("oms/_core/books/ladder.pxd", "cdef int x\n") == ["header"]


def test_an_allowed_place_may_break_its_rule() -> None:
    """The wall has doors, each with its reason in tidy.toml."""
    text = HEADER + "from pysyncobj import SyncObj\n"
    assert rules("oms/venue/replication/library.py", text) == []


def test_a_module_nobody_imports_is_found() -> None:
    """Dead modules are read by every newcomer."""
    used = Source("oms/wire/used.py", HEADER)
    dead = Source("oms/wire/dead.py", HEADER)
    user = Source("oms/cli/main.py", HEADER + "from oms.wire import used\n")
    found = list(folders.check_unused([used, dead, user], TABLE.entry_points))
    assert [one.path for one in found] == ["oms/wire/dead.py"]


def test_a_golden_file_is_signed() -> None:
    """A format must not change unnoticed by those who keep data in it."""
    golden = {"tests/golden/batch.bin": b"abc"}
    assert [one.rule for one in documents.check_golden(golden, {"batch.bin": "00000000"})] == [
        "golden"
    ]
    assert [one.rule for one in documents.check_golden(golden, {})] == ["golden"]
    assert not list(documents.check_golden(golden, {"batch.bin": "ba7816bf"}))


def test_a_broken_link_in_a_document_is_found(tmp_path: Path) -> None:
    """Documents are the way in; a dead link is a closed door."""
    (tmp_path / "README.md").write_text("# Top")
    (tmp_path / "there.md").write_text("# A page\n\n## What `it` is, in short\n")
    good = "[a](there.md) [b](there.md#what-it-is-in-short) [c](#top) [d](https://example.org/x#y)"
    assert not list(documents.check_links("README.md", good, tmp_path))
    bad = "[a](gone.md) [b](there.md#gone) [c](#gone)"
    assert [one.message for one in documents.check_links("README.md", bad, tmp_path)] == [
        MESSAGES["links"].format(name=name) for name in ("gone.md", "there.md#gone", "#gone")
    ]


def test_an_exception_for_a_missing_file_is_found() -> None:
    """An old exception would let the next file of that name pass."""
    table = folders.Table((), frozenset(), {("sockets", "oms/gone.py"): "why"})
    assert [one.rule for one in folders.check_allowed([], table)] == ["stale"]


@pytest.mark.parametrize(
    ("line", "rule"),
    [
        ("read='docs/a.md'", ""),
        ("read='docs/a.md, Make one'", ""),
        ("a sentence (docs/a.md, Make one, and more)", ""),
        ("a line that ends within a heading (docs/a.md, Make", ""),
        ("a page and a name (docs/a.md and SIGTERM)", ""),
        ("read='docs/b.md'", "links"),
        ("read='docs/a.md, Make two'", "headings"),
        ("read='ABSENT.md'", "links"),
    ],
)
def test_a_page_that_code_names_must_exist(line: str, rule: str) -> None:
    """An error message that sends its reader to nowhere is worse than one that does not."""
    source = Source("oms/config.py", line + "\n")
    pages = {"docs/a.md": "# A\n\n## Make one\n"}
    assert [one.rule for one in documents.check_mentions(source, pages)] == [rule] * bool(rule)


@pytest.mark.parametrize(
    "line", ["ADR " + "0011", "docs/" + "adr/0011", "RULES " + "A11", "DESIGN " + "7"]
)
def test_a_reference_by_number_is_found(line: str) -> None:
    """A newcomer cannot follow it, and will think that something is kept from him."""
    assert [one.rule for one in documents.check_numbered("oms/a.py", line)] == ["numbered"]


def test_a_citation_of_a_page_with_a_hyphen_is_checked() -> None:
    source = Source("oms/a.py", "# docs/a-b.md, Here\n# docs/a-b.md, Gone\n# docs/c-d.md\n")
    found = documents.check_mentions(source, {"docs/a-b.md": "## Here\n"})
    assert [(one.line, one.rule) for one in found] == [(2, "headings"), (3, "links")]


def test_a_diary_is_found() -> None:
    """What was measured on which day belongs in git; an example may have any day."""
    text = "It took 5 s (2026-01-05).\nIt is no longer slow.\n`oms log --day 2026-01-05`\n"
    text += "```\n2026-01-05\n```\n\n    2026-01-05\n\nIt was slow on 2026-01-05.\n"
    assert [(one.line, one.rule) for one in documents.check_diary("docs/a.md", text)] == [
        (1, "diary"),
        (2, "diary"),
        (10, "diary"),
    ]
    assert len(list(documents.check_diary("perf/README.md", text))) == 3
    assert not list(documents.check_diary("CHANGELOG.md", text))


@pytest.mark.parametrize(
    ("text", "count"),
    [
        ('    """For who is ended, as JSON: behind them it goes on."""', 1),
        ("x = 1  # what the venue has said", 1),
        ("class Wanted(NamedTuple):", 1),
        ('"""Logs out a client who is silent."""', 0),
        ('SAID = "what a text for users says"', 0),
    ],
)
def test_comments_that_have_to_be_guessed_are_found(text: str, count: int) -> None:
    """Data that says something, *who* as a noun, and classes whose names name nothing."""
    source = Source("oms/client/aio.py", text)
    assert [found.rule for found in wording.check_wording(source)] == ["wording"] * count


def test_nonstandard_words_are_found_in_pages_and_in_messages():
    page = "A time-out.\nSee `oms/cli/verbs.py`, and use --verbose.\nThe timeout is amended."
    assert [one.line for one in wording.check_page_terms("docs/a.md", page)] == [1]
    code = '"""Each verb."""\nMODULE = "verbs"\nHINT = f"make {MODULE} anew"\n'
    assert [one.line for one in wording.check_message_terms(Source("oms/a.py", code))] == [3]


@pytest.mark.parametrize(("count", "expected"), [(4, []), (5, ["cycle"])])
@pytest.mark.parametrize(
    ("suffix", "statement"),
    [
        (".py", "from {} import x"),
        (".py", "lazy import {}"),
        (".py", "def f():\n    from {} import x"),
        (".py", "if TYPE_CHECKING:\n    from {} import x"),
        (".pyi", "from {} import x"),
        (".pyx", "from {} import x"),
        (".pxd", "from {} cimport x"),
    ],
)
def test_a_long_cycle_of_files_is_found(suffix, statement, count, expected):
    sources = [
        Source(f"oms/lab/m{at}{suffix}", statement.format(f"oms.lab.m{(at + 1) % count}"))
        for at in range(count)
    ]
    assert [one.rule for one in layers.check_cycles(sources)] == expected


@pytest.mark.parametrize(
    ("module", "expected"),
    [("oms.local.one", []), ("oms.cli.one", ["program"]), ("oms.local.missing", ["program"])],
)
def test_a_venues_program_exists_outside_the_command_line(module, expected):
    table = Source(programs.TABLE, f'PROGRAMS = {{"one": "{module}"}}')
    sources = [table, Source("oms/local/one.py", ""), Source("oms/cli/one.py", "")]
    assert [one.rule for one in programs.check_programs(sources)] == expected
