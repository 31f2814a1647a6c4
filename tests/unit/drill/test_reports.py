"""A program's text stays text in every report, without its secrets and in bounded space."""

from xml.etree import ElementTree as ET

import pytest

from oms.drill.options import Options
from oms.drill.output import Output
from oms.drill.report import files, terminal
from oms.drill.report.advice import advice
from oms.drill.report.content import Report, scenario_report
from oms.drill.report.masking import Masker
from oms.drill.scenarios import SCENARIOS
from oms.drill.verdict.judge import judge
from oms.drill.verdict.record import Exit, Kind, Message, Note, Promises
from tests.unit.drill.records import believes, bought, run_of

MASKER = Masker(["DRILL", "venue-secret"], {"LIVE_API_KEY": "live-value", "HOME": "/home/user"})


@pytest.mark.parametrize(
    ("text", "shown"),
    [
        (
            "DRILL DRILLING xvenue-secretx live-value /home/user",
            "*** DRILLING x***x *** /home/user",
        ),
        ("?a=1&signature=ab12&b=2", "?a=1&signature=***&b=2"),
        ('{"apiSecret": "abc", "qty": 1}', '{"apiSecret": "***", "qty": 1}'),
        ("Authorization: Bearer a.b", "Authorization: Bearer ***"),
        ("bot --api-key abc --fast", "bot --api-key *** --fast"),
        ("35=A\x01554=abc\x0110=1", "35=A|554=***|10=1"),
        ("\x1b[31mé\x1b[0m\x07\n", "é\\x07\\n"),
        ("x" * 495 + "venue-secret", "x" * 495 + "***"),
    ],
)
def test_masking(text, shown):
    assert MASKER.line(text) == shown


def test_hostile_text_stays_text(tmp_path, capsys):
    text = "</pre><script>\x00\x1b]0;\uffff venue-secret"
    run = run_of(
        bought(1, 1),
        sent=[Message("binance", Kind.ORDER, text, t=1)],
        output=[Note(1, text)],
        readings=believes(0, 2, 50),
    )
    scenario = scenario_report(judge(run, Promises(has_probe=True)), Options([text]), MASKER)
    report = Report("failed", "<script>", "<script>", has_probe=True, scenarios=[scenario])
    files.write(report, tmp_path)
    terminal.show_summary(report, tmp_path)
    written = [(tmp_path / name).read_text() for name in files.NAMES]
    for one in (*written, capsys.readouterr().out):
        assert one.replace("\n", "").isprintable()
        assert "venue-secret" not in one
    assert "<script>" in ET.fromstring(written[1]).find("*/failure").text
    assert "<script>" not in written[2]
    assert "&lt;script&gt;" in written[2]


def test_endless_output_keeps_both_ends():
    output = Output()
    for number in range(5_000):
        output.add(number, b"%d\n" % number)
    for _ in range(100):
        output.add(5_000, b"x" * 60_000)
    assert [line.text for line in output.lines()] == [
        *map(str, range(500)), "[4,000 lines are left out]", *map(str, range(4_500, 5_000)),
        "x" * 2_000,
    ]  # fmt: skip


def test_every_scenario_has_advice():
    assert all(advice(name, "position-limit", is_fix=False) for name in SCENARIOS)


def test_an_inconclusive_drill_is_no_success_in_junit(tmp_path):
    judged = judge(run_of(name="baseline", reason="no order"), Promises())
    scenarios = [scenario_report(judged, Options(), MASKER)]
    files.write(
        Report("inconclusive", "why", "bot", has_probe=False, scenarios=scenarios), tmp_path
    )
    assert ET.parse(tmp_path / "junit.xml").find("*/error").get("message").endswith("why")


def test_the_exit_follows_output_that_was_read_just_after_it():
    run = run_of(output=[Note(1.01, "last words"), Note(5, "a child")], exit=Exit(1, 1))
    timeline = scenario_report(judge(run, Promises()), Options(), MASKER).timeline
    shown = [entry.text for entry in timeline if entry.source == "output"]
    assert shown == ["last words", "[the program exits with code 1]", "a child"]
