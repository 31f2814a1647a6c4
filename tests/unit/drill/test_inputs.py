"""The command line and the probe's output are honored or rejected."""

import shlex
import signal
from decimal import Decimal
from pathlib import Path

import pytest
from typer.testing import CliRunner

from oms.cli import drill as command
from oms.drill import gaps, stage
from oms.drill.options import GAP_SCENARIOS
from oms.drill.probe import read_probe
from oms.drill.scenarios import SCENARIOS
from oms.testvenue.bots import launch


@pytest.fixture
def invoke(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(signal, "signal", lambda *_: None)
    return lambda line: CliRunner().invoke(command.app, shlex.split(line))


@pytest.mark.parametrize(
    "options",
    [
        "--position OAK=1", "--position OAK=2..1", "--position OAK=0..1,5", "--position OAK=0...5",
        "--position ELM=0..1", "--position OAK=0..1 --position OAK=0..2", "--only lost",
        "--skip baseline", "--only halt --skip halt", "--patience nan", "--settle 0", "--probe ''",
        "--only halt --require-exit", "--share missing",
    ],
)  # fmt: skip
def test_an_option_that_cannot_have_its_effect_is_a_syntax_error(invoke, options):
    assert invoke(f"{options} -- true").exit_code == 2


@pytest.mark.parametrize(
    ("old", "new", "words"),
    [
        ('name = "BOT"', 'name = "ME"', "requires the user BOT"),
        ("test_venue = true", "robots = 5", "`robots`"),
        ("test_venue = true", "fix = { tls = true }", "TLS"),
    ],
)
def test_an_unusable_configuration_is_inconclusive(invoke, old, new, words):
    Path("venue.toml").write_text(stage._DEFAULT_CONFIG.read_text().replace(old, new))
    result = invoke("--config venue.toml -- true")
    assert result.exit_code == 3
    assert words in result.stderr


@pytest.mark.parametrize("error", [ZeroDivisionError(), BrokenPipeError()])
def test_a_failure_of_the_drill_is_no_verdict_and_leaves_no_old_report(invoke, monkeypatch, error):
    def fail(*_):
        raise error

    monkeypatch.setattr(command, "run_drill", fail)
    Path("report.json").write_text('{"result": "passed"}')
    assert invoke("--out . -- true").exit_code == 3
    assert not Path("report.json").exists()


def test_the_printed_command_repeats_every_option(invoke, monkeypatch):
    given = []
    Path("a b").mkdir()
    monkeypatch.setattr(command, "_result_of", lambda options: given.append(options) or "passed")
    invoke(
        "--position OAK=-0.5..100 --max-open-orders 0 --require-stop --probe 'cat $A; b'"
        " --require-exit --settle 1.5 --patience 9 --start-timeout 8 --dir 'a b' --out o --config c"
        " --past 2 --share 'a b' --share . --only crash -- sh -c 'x \"y\"' --only z"
    )
    invoke(given[0].repeating("crash").removeprefix("oms drill"))
    assert given[1] == given[0]
    assert "--require-exit" not in given[0].repeating("halt")


def test_the_scenarios_with_a_gap_are_listed():
    with_gap = [name for name, one in SCENARIOS.items() if one.play in vars(gaps).values()]
    assert [*with_gap, "pending-cancel"] == list(GAP_SCENARIOS)


@pytest.mark.parametrize("text", ['{"OAK": 0.30000000000000004}', '{"OAK": "3e-1", "X": 0}\r\n'])
def test_a_probe_prints_numbers_or_strings(text):
    assert read_probe(text, ["OAK"]) == {"OAK": Decimal("0.3")}


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("", "printed nothing"),
        ("{'OAK': 1}", "a JSON object"),
        ("1.5", "a JSON object"),
        ('{"OAK/USD": 1}', "no symbol 'OAK/USD', only OAK"),
        *(
            (f'{{"OAK": {one}}}', "not a number")
            for one in ("null", "true", "NaN", '"1,5"', "1e999")
        ),
    ],
)
def test_an_unreadable_probe_names_the_cause(text, words):
    with pytest.raises(ValueError, match=words):
        read_probe(text, ["OAK"])


def test_without_isolation_the_program_does_not_run(invoke, monkeypatch, tmp_path):
    flag = "_CLONE_NEWNET: Final = "
    text = (launch._HERE / "inside.py").read_text()
    Path("inside.py").write_text(text.replace(flag, f"{flag}1 | "))
    monkeypatch.setattr(launch, "_HERE", tmp_path)
    result = invoke(f"--share . -- touch {tmp_path}/started")
    assert result.exit_code == 3
    assert "`unshare -rnm true` must succeed" in result.stderr
    assert not Path("started").exists()
