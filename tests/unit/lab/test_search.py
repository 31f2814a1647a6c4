"""`oms lab search`: planted mistakes are found and made short, right programs are left alone."""

from pathlib import Path

import msgspec
import pytest
from typer.testing import CliRunner

from oms.cli.main import app
from oms.config import SettingsError
from oms.lab.search.day import Restart, Round, draw_day, read_day, write_day
from oms.lab.search.play import Play
from oms.lab.search.program import Program
from oms.lab.search.search import Found, Tally, difference, search, shortest
from oms.lab.search.story import story
from tests.support.seeds import seed_of_this_run

BOTS = Path(__file__).parent / "bots"
BUYS_ONCE = """
def trade(client, day):
    while not day.ask:
        client.poll(timeout=0.1)
    client.enter('ALDER', 'BUY', 9, day.ask)
"""
SENDS_ON = """
def trade(client, day):
    while True:
        client.enter('ALDER', 'BUY', 1, '1', tif='IOC').wait()
"""
MISTAKES = {  # and what has to befall the program for it to show
    "buys_again": Round.CONNECTION,
    "cancels_too_late": Round.CONNECTION,
    "all_or_nothing": Round.CONNECTION,
    "skips_old_numbers": Round.NEW_DAY,
    "forgets": Round.RESTART,
    "counts_twice": Round.RESTART,
}


def bot(name):
    return Program(BOTS / f"{name}.py")


def written(path, text):
    (path / "bot.py").write_text(text)
    return Program(path / "bot.py")


def played(program, **day):
    return Play(program, msgspec.structs.replace(draw_day(1, Round.ALL), **day)).run()


@pytest.mark.parametrize("name", MISTAKES)
def test_a_planted_mistake_is_found_where_it_belongs(name):
    found = search(bot(name), 150, Tally(), lambda _: None)
    assert found.failure.kind == "shares"
    assert found.what is MISTAKES[name]
    assert difference(bot(name), found) == ""


@pytest.mark.parametrize(("name", "days"), [("right", 160), ("right_async", 40)])
def test_a_right_program_is_left_alone(name, days):
    """The days are drawn from the seed of the test run."""
    first = int(seed_of_this_run())
    print("seed", first)
    for seed in range(first, first + days // len(Round)):
        for what in Round:
            play = Play(bot(name), draw_day(seed, what))
            assert play.run() is None, (seed, what)
            assert play.attention.checks


@pytest.mark.parametrize(
    ("name", "kind"),
    [
        ("maker", ""),
        ("momentum", ""),
        ("rebalance", ""),
        ("grid", "shares"),
        ("scalper", "endless"),
    ],
)
def test_programs_modeled_on_public_ones(name, kind):
    """The search finds in each the mistake that docs/position-errors.md names, or none."""
    found = search(bot(f"public/{name}"), 20, Tally(), lambda _: None)
    assert (found.failure.kind if found else "") == kind


def test_a_day_gets_short_and_tells_its_story():
    program = bot("cancels_too_late")
    found = search(program, 50, Tally(), lambda _: None)
    day = shortest(program, found)
    assert len(day.entries) <= 4 < len(found.day.entries)
    play = Play(program, day, is_told=True)
    told = "\n".join(story(play, play.run()))
    for said in (
        "line 19: BUY 50 ALDER at",
        "FAULT",
        "position was correct up to here",
        "filled at",
        "the venue has",
    ):
        assert said in told


def test_a_days_file_is_read_back(tmp_path):
    day = draw_day(5, Round.ALL)
    write_day(tmp_path / "a.day.json", day)
    assert read_day(tmp_path / "a.day.json") == day
    (tmp_path / "a.day.json").write_text('{"version": 99, "seconds": 20, "entries": []}')
    with pytest.raises(SettingsError, match="format version 99"):
        read_day(tmp_path / "a.day.json")
    with pytest.raises(SettingsError, match="not a valid day file"):
        read_day(tmp_path / "none")


@pytest.mark.parametrize(
    ("text", "kind", "words"),
    [
        ("def trade(client, day):\n    1 / 0", "raised ZeroDivisionError", "in line 2: 1 / 0"),
        ("def trade(client, day):\n    while True: pass", "stands still", "in line 2"),
        (SENDS_ON, "endless", "5,000 requests in one day (the last was BUY 1 ALDER at 1"),
        ("import threading as t\ndef trade(c, d): t.Thread().start()", "refused", "a thread"),
        ("import os\ndef trade(c, d):\n    os.system('true')", "refused", "a process"),
        ("def believes(): return 5\ndef trade(c, d): c.sleep(99)", "no belief", "returned 5"),
        (f"def believes(): return {{}}\n{BUYS_ONCE}", "shares", "reports a position of +0"),
        (f"def believes(): return frozendict()\n{BUYS_ONCE}", "shares", "a position of +0"),
    ],
)  # fmt: skip
def test_what_else_fails_is_said_in_words(tmp_path, text, kind, words):
    failure = played(written(tmp_path, text), entries=draw_day(1, Round.NEW_DAY).entries[30:90])
    assert failure.kind == kind
    assert words in str(failure)


def test_a_file_that_is_no_program_says_what_it_lacks(tmp_path):
    with pytest.raises(SettingsError, match="no function `trade"):
        played(written(tmp_path, "x = 1"))
    with pytest.raises(SettingsError, match="cannot load the program"):
        written(tmp_path, "def trade(")
    with pytest.raises(SettingsError, match="cannot load the program"):
        Program(tmp_path / "none.py")


def test_a_program_that_dies_has_no_last_words(tmp_path):
    """It runs no `finally`, and its modules are imported anew."""
    program = written(
        tmp_path,
        "import beside\n"
        "def trade(client, day):\n"
        "    file = day.folder / 'lives'\n"
        "    beside.lives.append(file.read_text() if file.exists() else '')\n"
        "    assert beside.lives in ([''], ['1']), beside.lives\n"
        "    file.write_text('1')\n"
        "    try:\n"
        "        client.cancel_all()\n"
        "        client.sleep(99)\n"
        "    finally:\n"
        "        file.write_text('last words')\n",
    )
    (tmp_path / "beside.py").write_text("lives = []\n")
    assert played(program, entries=[Restart(1, is_sent=True)]) is None


def test_a_program_may_end_by_itself_and_need_not_believe_anything(tmp_path):
    """Its orders stay in the market, and the day does not get longer."""
    for text in ("async def trade(client, day): pass", "def trade(client, day): client.sleep(9e9)"):
        play = Play(written(tmp_path, text), draw_day(1, Round.NEW_DAY))
        assert play.run() is None
        assert play.attention.checks == 0
        assert play.venue.monotonic_ns < 30e9


def test_a_program_that_is_not_the_same_twice_is_told_so(tmp_path):
    some = "int.from_bytes(os.urandom(3))"
    program = written(tmp_path, f"import os\ndef trade(c, d): c.enter('ALDER', 'BUY', {some}, '1')")
    day = draw_day(1, Round.NEW_DAY)
    play = Play(program, day)
    found = Found(day, play.run(), Round.NEW_DAY, play.requests)
    assert difference(program, found).startswith("request 1 was BUY")


def test_the_command(tmp_path):
    """The day that shows the mistake is saved beside the program, and can be replayed."""
    path = tmp_path / "bot.py"
    path.write_text((BOTS / "all_or_nothing.py").read_text())
    done = CliRunner().invoke(app, ["lab", "search", str(path)])
    assert done.exit_code == 1
    assert "--replay bot.day.json" in done.output
    again = CliRunner().invoke(
        app, ["lab", "search", str(path), "--replay", str(tmp_path / "bot.day.json")]
    )
    assert again.exit_code == 1
    assert again.output.strip().splitlines()[-1] in done.output
    path.write_text((BOTS / "right.py").read_text())
    mended = CliRunner().invoke(
        app, ["lab", "search", str(path), "--replay", str(tmp_path / "bot.day.json")]
    )
    assert (mended.exit_code, "no longer fails" in mended.output) == (0, True)
