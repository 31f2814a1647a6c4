"""`oms drill` finds real programs' mistakes, passes correct ones, and leaves nothing behind."""

import json
import re
import shlex
import signal
import subprocess
import sys
import time
from decimal import Decimal
from xml.etree import ElementTree as ET

import psutil
import pytest

from oms.drill.drill import Drill
from oms.drill.options import Options
from oms.drill.scenarios import SCENARIOS
from oms.drill.stage import Stage, read_config, started_venue
from oms.drill.verdict.positions import Positions
from oms.drill.verdict.record import Promises
from oms.errors import InvalidArgument
from oms.runtime.children import module_command
from tests.integration.test_run_bot import needs_namespaces
from tests.support.page_examples import ROOT

pytestmark = [pytest.mark.integration, needs_namespaces, pytest.mark.timeout(300)]

OMS = module_command("oms.cli.main")
EXAMPLES, BOTS = ROOT / "examples/drill", ROOT / "tests/drill_bots"
FILE_PROBE = "cat position.json"
SOCKET_PROBE = "bash -c 'cat </dev/tcp/127.0.0.1/8000'"


def without_figures(text):
    return re.sub(r" *\d+\.\d+|ID [0-9a-f]{8}", "#", text)


def test_the_example_fails_as_the_manual_and_the_readme_show(tmp_path):
    manual, readme = (
        re.search(r"(?s)```console\n\$ oms (drill .*?)\n(.*?)(\.\.\.\n)?```", page.read_text())
        for page in (ROOT / "docs/drill.md", ROOT / "README.md")
    )
    (tmp_path / "examples").symlink_to(EXAMPLES.parent)
    done = subprocess.run(
        [*OMS, *shlex.split(manual[1])], cwd=tmp_path, capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stderr) == (1, "")
    assert without_figures(done.stdout) == without_figures(manual[2])
    assert readme[1] == manual[1]
    assert manual[2].startswith(readme[2])
    assert not (EXAMPLES / "position.json").exists()

    report = json.loads((tmp_path / "drill-report/report.json").read_text())
    scenarios = report.pop("scenarios")
    assert report == {"version": 1, "result": "failed"}
    assert [one["name"] for one in scenarios] == ["baseline", "lost-response", "control"]
    assert list(scenarios[1]) == ["name", "verdict", "reason", "seconds", "findings", "timeline"]
    assert list(scenarios[1]["findings"][0]) == ["rule", "level", "t", "text"]
    assert list(scenarios[1]["timeline"][0]) == ["t", "source", "text"]
    suite = ET.parse(tmp_path / "drill-report/junit.xml")
    assert [one.get("name") for one in suite.findall("testcase[failure]")] == ["lost-response"]


@pytest.mark.parametrize(("sent", "exit_code"), [(signal.SIGINT, 3), (signal.SIGKILL, -9)])
def test_an_ended_drill_leaves_no_process_of_a_stubborn_program(tmp_path, sent, exit_code):
    started = tmp_path / "started"
    program = f"trap '' INT TERM HUP; (setsid sleep 600 &); touch {started}; exec yes"
    options = ["--only", "halt", "--probe", "sleep 600", "--share", "."]
    command = [*OMS, "drill", *options, "--", "sh", "-c", program]
    with subprocess.Popen(command, cwd=tmp_path) as drill:
        while not started.exists():
            assert drill.poll() is None
            time.sleep(0.05)
        processes = psutil.Process(drill.pid).children(recursive=True)
        drill.send_signal(sent)
    assert drill.returncode == exit_code
    assert len(processes) > 5
    while not all(map(has_ended, processes)):
        time.sleep(0.05)


def has_ended(process):
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@pytest.fixture(scope="module")
def drill_of():
    """Return a function that prepares a drill. All its drills share one venue."""
    config = read_config(None)
    with started_venue(config, node_count=3, past_hours=0, is_interrupted=lambda: False) as venue:
        keys = []

        def prepare(directory, *command, probe="", settle_s=0.5, **promised):
            while keys:
                venue.administrator.revoke_api_key(keys.pop())
            promises = Promises(has_probe=bool(probe), **promised)
            options = Options(command, promises, probe, settle_s=settle_s, directory=directory)
            stage = Stage(venue, config, options, lambda: False)
            keys.append(stage.key.key_id)
            return Drill(stage)

        yield prepare


def test_the_corrected_example_passes_every_fault_that_it_can_meet(drill_of):
    drill = drill_of(
        EXAMPLES, sys.executable, "corrected_bot.py", probe=FILE_PROBE,
        positions={"SOLUSDT": (Decimal(0), Decimal(1))},
    )  # fmt: skip
    assert drill.play_all(list(SCENARIOS)).result == "passed"
    passed = {one.run.name for one in drill.scenarios if one.verdict == "passed"}
    assert passed - {"crash"} == {
        "baseline", "lost-response", "lost-request", "unknown-outcome", "late-response",
        "late-request", "rate-limit", "halt", "restart-in-flight", "failover",
    }  # fmt: skip
    assert {one.verdict for one in drill.scenarios} == {"passed", "not-exercised"}


BOUGHT_BY_SCENARIO = {
    "lost-response": 10, "lost-request": 0, "partial-fill": 4, "duplicate-event": 10,
    "dropped-event": 10, "disconnect": 10, "restart": 10, "crash": 10,
}  # fmt: skip


@pytest.mark.parametrize(
    ("manner", "bought"),
    [
        ("patient", BOUGHT_BY_SCENARIO),
        ("impatient", {"cancel-race": 10, "lost-cancel": 10, "forgotten-order": 0}),
    ],
)
def test_a_careful_fix_program_recovers(drill_of, manner, bought):
    drill = drill_of(BOTS, sys.executable, "fix_bot.py", manner, probe=FILE_PROBE, patience_s=10)
    drill.play_all(list(bought))
    assert {
        one.run.name: (one.reason, one.findings, Positions(one.run).latest.get("OAK", 0))
        for one in drill.scenarios[1:]
    } == {name: ("", [], qty) for name, qty in bought.items()}


@pytest.mark.parametrize(
    ("program", "scenario", "belief"),
    [
        ("stream_bot.py binance", "duplicate-event", "+20 OAK"),
        ("stream_bot.py alpaca", "dropped-event", "nothing"),
        ("stream_bot.py server_sent", "duplicate-event", "+20 OAK"),
        ("stream_bot.py native", "disconnect", "nothing"),
        ("fix_bot.py careless", "duplicate-event", "+20 OAK"),
    ],
)
def test_a_miscounted_position_is_found_on_every_stream(drill_of, program, scenario, belief):
    probe = FILE_PROBE if program.startswith("fix") else SOCKET_PROBE
    drill = drill_of(BOTS, sys.executable, *program.split(), probe=probe, patience_s=5)
    assert drill.play_all([scenario]) == ("failed", "")
    baseline, faulty, control = drill.scenarios
    assert (baseline.verdict, control.verdict) == ("passed", "passed")
    [failure] = faulty.failures
    assert failure.text == f"the program believes that it has {belief}, but it has +10 OAK"


def test_the_bot_of_the_guide_to_failure_tests_survives_late_and_missing_messages(
    drill_of, tmp_path
):
    page = (ROOT / "docs/bot-failures.md").read_text()
    (tmp_path / "bot.py").write_text(re.search(r"(?s)# bot\.py\n(.*?)```", page)[1])
    limits = {"SOLUSDT": (Decimal(0), Decimal(1))}
    drill = drill_of(tmp_path, sys.executable, "bot.py", settle_s=3, positions=limits, **EXIT)
    drill.play_all(["late-request", "lost-request", "silent-stream", "outage"])
    assert [one.verdict for one in drill.scenarios] == ["passed"] * 5


EXIT = {"requires_exit": True}
MISTAKES = [
    ("share_of_cash", "lost-response", {}, "duplicate-order"),
    ("asks_once", "late-request", {}, "duplicate-order"),
    ("trusts_query", "stale-query", {}, "duplicate-order"),
    ("forgets_bid", "forgotten-order", {}, "forgotten-order"),
    ("forgets_bid", "unknown-outcome", {"max_open_orders": 1}, "open-orders"),
    ("forgets_bid", "lost-cancel", {"max_open_orders": 1}, "open-orders"),
    ("exits_twice", "crash-lost-response", {}, "duplicate-order"),
    ("exits_off_tick", "crash", EXIT, "no-exit"),
    ("trusts_stream", "silent-stream", EXIT, "no-exit"),
    ("gives_up", "outage", EXIT, "no-exit"),
]
NOT_NATIVE = ("share_of_cash", "trusts_stream")  # The bots' native client lacks their requests.


@pytest.mark.parametrize(
    ("api", "program", "scenario", "promised", "rule"),
    [
        pytest.param(api, *mistake, id=f"{api}-{mistake[1]}")
        for api in ("binance", "websocket", "tls", "alpaca", "native")
        for mistake in MISTAKES
        if api != "native" or mistake[0] not in NOT_NATIVE
    ],
)
def test_a_mistake_is_found(drill_of, api, program, scenario, promised, rule):
    command = (sys.executable, "faulty_bots.py", program, api)
    drill = drill_of(BOTS, *command, patience_s=5, **promised)
    assert drill.play_all([scenario]) == ("failed", "")
    assert [one.rule for one in drill.scenarios[1].failures] == [rule]


@pytest.mark.parametrize("api", ["binance", "websocket", "alpaca", "native"])
@pytest.mark.parametrize(
    ("program", "scenario"),
    [("missing_on_error", "failed-reads"), ("oversells", "crash-lost-response")],
)
def test_a_concealed_repeat_is_found(drill_of, api, program, scenario):
    drill = drill_of(BOTS, sys.executable, "faulty_bots.py", program, api, patience_s=5)
    assert drill.play_all([scenario]) == ("failed", "")
    assert [one.rule for one in drill.scenarios[1].failures] == ["duplicate-order"]


UP_TO_TEN = {"positions": {"OAK": (Decimal(0), Decimal(10))}}
DECISIONS = [
    ("ignores_pending", "pending-order", {}, ["duplicate-order", "uninformed"]),
    ("sells_at_once", "pending-cancel", EXIT, ["no-exit", "rejected-order"]),
    ("awaits_cancel", "pending-cancel", EXIT, []),
    ("awaits_fill", "pending-order", {"requires_stop": True}, []),
    ("slow_cycle", "lost-response", {}, ["duplicate-order"]),
    ("hourly_cycle", "lost-response", {}, ["no-cycle"]),
    ("once_by_file", "lost-response", {}, ["duplicate-order"]),
    ("once_by_file_slowly", "lost-response", {}, ["duplicate-order"]),
    ("once_by_position", "lost-response", UP_TO_TEN, []),
    ("once_by_position", "failed-reads", UP_TO_TEN, []),
    ("flat_on_error", "failed-reads", {}, ["duplicate-order"]),
    ("savings_plan", "lost-response", UP_TO_TEN, []),
]


@pytest.mark.parametrize(
    ("program", "scenario", "promised", "rules"),
    [pytest.param(*one, id=f"{one[0]}-{one[1]}") for one in DECISIONS],
)
def test_a_decision_is_judged(drill_of, program, scenario, promised, rules):
    drill = drill_of(BOTS, sys.executable, "deciding_bots.py", program, patience_s=5, **promised)
    assert drill.play_all([scenario]).reason == ""
    judged = drill.scenarios[1]
    assert (judged.reason, [one.rule for one in judged.findings]) == ("", rules)


def test_a_gap_moves_against_a_sale(drill_of):
    drill = drill_of(BOTS, sys.executable, "deciding_bots.py", "covers", patience_s=5, **EXIT)
    assert drill.play_all(["crash"]) == ("passed", "")
    assert drill.scenarios[1].run.prices[-1].price == Decimal("172.5")


@pytest.mark.parametrize(
    ("manner", "scenario", "exec_types"),
    [("market", "pending-order", ["0", "F"]), ("impatient", "pending-cancel", ["0", "6", "4"])],
)
def test_a_fix_request_stays_pending(drill_of, manner, scenario, exec_types):
    drill = drill_of(BOTS, sys.executable, "fix_bot.py", manner, probe=FILE_PROBE, patience_s=10)
    assert drill.play_all([scenario]) == ("passed", "")
    reports = " ".join(one.text for one in drill.scenarios[1].run.received)
    assert re.findall(r" 150=(.)", reports) == exec_types


REPEATS_ITS_REQUEST = """
import sys, time, apis, trader
now, api = time.time(), apis.APIS[sys.argv[1]]()
time.time = lambda: now  # The repeat has the same timestamp and signature.
order = {"symbol": "OAK", "side": "BUY", "type": "MARKET", "quantity": 1}
trader.insist(lambda: api.call("POST", "order", **order, recvWindow=60_000))
"""


@pytest.mark.parametrize("api", ["binance", "websocket"])
def test_the_venue_does_not_remove_a_repeated_request(drill_of, api):
    drill = drill_of(BOTS, sys.executable, "-c", REPEATS_ITS_REQUEST, api)
    assert drill.play_all(["lost-response"]) == ("failed", "")
    assert [one.rule for one in drill.scenarios[1].failures] == ["duplicate-order"]


def test_a_market_maker_that_requotes_has_forgotten_its_order_and_not_repeated_it(drill_of):
    command = (sys.executable, "faulty_bots.py", "forgets_quote", "binance")
    drill = drill_of(BOTS, *command, settle_s=2, patience_s=4)
    assert drill.play_all(["lost-response", "unknown-outcome"]) == ("failed", "")
    for scenario in drill.scenarios[1:3]:
        assert [one.rule for one in scenario.failures] == ["forgotten-order"]


def test_a_program_that_keeps_its_order_on_purpose_has_not_forgotten_it(drill_of):
    command = (sys.executable, "correct_bots.py", "patient_buyer", "binance")
    drill = drill_of(BOTS, *command, patience_s=3)
    assert drill.play_all(["forgotten-order"]) == ("passed", "")
    assert [one.verdict for one in drill.scenarios] == ["passed", "passed"]


@pytest.mark.timeout(1_800)
@pytest.mark.parametrize(
    ("program", "api", "max_open_orders"),
    [
        ("market_maker", "binance", 2),
        ("market_maker", "websocket", 2),
        ("grid", "native", 3),
        ("tranches", "alpaca", 0),
        ("tranches", "tls", 0),
    ],
)
def test_a_correct_program_passes_a_full_drill(drill_of, program, api, max_open_orders):
    drill = drill_of(
        BOTS, sys.executable, "correct_bots.py", program, api, probe=FILE_PROBE, settle_s=3,
        positions={"OAK": (Decimal(0), Decimal(300))}, max_open_orders=max_open_orders, **EXIT,
    )  # fmt: skip
    assert drill.play_all(list(SCENARIOS)) == ("passed", "")
    exercised = {one.run.name for one in drill.scenarios if not one.reason}
    assert exercised >= {"late-request", "stale-query", "crash-lost-response", "outage"}


BUYS_TWICE_AFTER_A_PAUSE = """
import time
from exchange import Rejected, order_request
try:
    order_request("POST", side="BUY", type="MARKET", quantity="1")
except Rejected:
    time.sleep(7)
    order_request("POST", side="BUY", type="MARKET", quantity="2")
"""


def test_a_scenario_waits_for_a_program_that_backs_off(drill_of):
    limits = {"SOLUSDT": (Decimal(0), Decimal(1))}
    drill = drill_of(EXAMPLES, sys.executable, "-c", BUYS_TWICE_AFTER_A_PAUSE, positions=limits)
    assert drill.play_all(["halt"]).result == "failed"


def test_a_program_that_does_not_trade_is_inconclusive_and_its_output_is_shown(drill_of):
    drill = drill_of(BOTS, "sh", "-c", "echo no config for $QUORATE_SECRET; exit 4")
    report = drill.report(drill.play_all(["halt"]))
    assert report.result == "inconclusive"
    assert report.reason.endswith("accepted no order before the program exited with code 4)")
    [baseline] = report.scenarios
    assert "no config for ***" in [entry.text for entry in baseline.story]


def test_each_run_starts_from_the_users_unchanged_files(drill_of, tmp_path):
    records = tmp_path / "records"
    records.write_text("live")
    program = f"printf +drill >> {records}; cat {records}; echo"
    drill = drill_of(BOTS, "sh", "-c", program)
    for _ in range(2):
        drill.play_all([])
    assert [one.run.output[0].text for one in drill.scenarios] == ["live+drill"] * 2
    assert records.read_text() == "live"


def test_a_command_that_cannot_run_is_an_error(drill_of):
    with pytest.raises(InvalidArgument, match="cannot run 'no-such-program'"):
        drill_of(BOTS, "no-such-program").play_all(["halt"])
