"""A client receives the same bytes with and without the compiled paths, from a real engine."""

import random

import pytest

from oms.gateways.fix.logon import Terms
from oms.gateways.fix.versions import VERSIONS
from oms.gateways.tcp.actions import ListOrders
from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.messages.enums import Phase
from oms.messages.event_records import unpack_events
from oms.messages.records import RULES_KNOWN
from oms.venue.link.directory import DirectoryIndex
from oms.venue.link.window import LoggedIn
from tests.support.link_venue import NOW_NS, LinkVenue
from tests.support.older_rules import begin_with_rules
from tests.support.seeds import seed_of_this_run
from tests.unit.gateways.fix.test_fix_lists import BRACKET
from tests.unit.gateways.fix_twins import OAK_ISIN, SESSION, TIME, Twins

ANN = "453=1|448=ANN|447=D|452=12"
LIMIT = "40=2|44={price}"
KINDS = [
    LIMIT, LIMIT, "40=1", f"{LIMIT}|18=6", f"{LIMIT}|59=1", f"{LIMIT}|59=3|110=10",
    f"{LIMIT}|59=4", f"{LIMIT}|111=10", f"{LIMIT}|111=0", f"{LIMIT}|111=0|59=6|432=20270101",
    f"{LIMIT}|59=6|126=20270101-00:00:00.123|111=10", "40=3|99={price}|59=1",
    "40=4|99={price}|44={price}", f"{LIMIT}|59=7", f"{LIMIT}|48={OAK_ISIN}|22=4",
    f"{LIMIT}|48=OAK|22=8|59=1", "40=P|18=R", "40=2|44=0.00001",
]  # fmt: skip
WITH_PARTIES = [f"{LIMIT}|{ANN}", f"{LIMIT}|59=1|48=000000001|22=1|{ANN}|802=1|523={'x' * 50}"]


class Flow:
    """A venue with one FIX login, whose commands are applied when the test calls `settle`."""

    def __init__(self, begin_string, terms):
        self.venue = LinkVenue()
        self.venue.apply([Login(1, 1, 1)], lost=True)
        (event,) = unpack_events(self.venue.apply([Login(SESSION, 1, 1, msg_seq=1)], lost=True))
        login = LoggedIn(event.conn_epoch, event.out_seq, event.timestamp_ns, 20260921, NOW_NS)
        self.twins = Twins(begin_string, self._names(), login, terms)
        self.commands, self.reports, self._admin_seq = [], [], 0

    def _names(self):
        return DirectoryIndex(self.venue.engine.directory())

    def send(self, msg_type, body):
        self.commands += self.twins.send(msg_type, body)
        while self.twins.general.is_waiting:
            assert self.twins.fast.is_waiting
            self.settle()
            self.commands += self.twins.both(lambda one, actions: one.resume(actions))

    def settle(self):
        commands = [one for one in self.commands if not isinstance(one, ListOrders)]
        if len(commands) < len(self.commands):
            self.twins.both(lambda one, actions: one.orders_listed([], actions))
        self.commands = []
        self._apply(commands)

    def administer(self, kind, *arguments):
        self.settle()
        self._admin_seq += 1
        self._apply([kind(1, 1, self._admin_seq, 1 << 62, *arguments)])
        self.twins.use_names(self._names())

    def _apply(self, commands):
        self.venue.clock.now_ns += 1_000_001
        self.reports += self.twins.deliver(self.venue.apply(commands, lost=True))


def trade(flow, dice, kinds, numbers):
    orders = []
    for number in numbers:
        price = f"{99 + dice.randrange(9) / 4}"
        if orders and dice.random() < 0.4:
            name, common, kind = orders.pop(dice.randrange(len(orders)))
            if dice.random() < 0.5:
                flow.send("F", f"11={number}|41={name}|{common}")
                continue
            msg_type, ids = "G", f"11={number}|41={name}"
        else:
            side = dice.choice("12")
            common, kind = f"1=A{side}|55=OAK|54={side}|60={TIME}", dice.choice(kinds)
            msg_type, ids = "D", f"11={number}"
        qty = dice.randrange(2, 9) * 10
        flow.send(msg_type, f"{ids}|{common}|21=1|38={qty}|{kind.format(price=price)}")
        orders.append((number, common, kind))
        if dice.random() < 0.3:
            flow.settle()


@pytest.mark.parametrize("begin_string", list(VERSIONS))
def test_a_random_flow_agrees_across_rule_versions_a_bust_and_a_split(begin_string, monkeypatch):
    begin_with_rules(monkeypatch, 6)
    dice = random.Random(seed_of_this_run())
    flow = Flow(begin_string, Terms(time_digits=dice.choice([0, 6, 9])))
    kinds = KINDS if begin_string == b"FIX.4.2" else KINDS + WITH_PARTIES
    for version in range(7, RULES_KNOWN + 1):
        trade(flow, dice, kinds, range(version * 1000, version * 1000 + 120))
        flow.administer(ac.SetRules, version)
    flow.administer(ac.BustTrade, 1)
    flow.administer(ac.SetPhase, 1, Phase.HALTED)
    flow.administer(ac.SplitShares, 1, 101, 100)
    flow.administer(ac.SetPhase, 1, Phase.CONTINUOUS)
    trade(flow, dice, kinds, range(400))
    flow.settle()
    twins = flow.twins
    assert flow.venue.engine.directory().rule_version == RULES_KNOWN
    assert {b"0", b"4", b"5", b"8", b"D"} <= {report.get(b"150") for report in flow.reports}
    assert twins.compiled_count > 400
    assert twins.compiled_report_count > twins.report_count / 2


def test_the_stop_leg_of_a_list_keeps_its_list_id_through_replaces_of_a_known_shape():
    flow = Flow(b"FIX.4.4", Terms())
    stop = f"55=OAK|54=2|60={TIME}|38=100|40=3|99=97|59=1"
    flow.send("D", f"11=x0|{stop}")
    for number, more in enumerate(("", "", ANN, ANN)):
        flow.send("G", f"11=x{number + 1}|41=x{number}|{stop}|{more}")
    assert flow.twins.paths.changes == {"compiled": 2, "general": 2}
    flow.send("E", BRACKET.removeprefix("35=E|"))
    flow.send("G", f"11=b|41=a3|{stop}")  # It is sent before the list's reports have arrived.
    flow.send("G", f"11=c|41=b|{stop}")
    flow.send("G", f"11=d|41=c|{stop}|{ANN}")
    flow.settle()
    replaced = [(one[b"11"], one.get(b"66")) for one in flow.reports if one[b"150"] == b"5"]
    assert replaced[-3:] == [(b"b", b"L"), (b"c", b"L"), (b"d", b"L")]
    assert flow.twins.paths.orders == {"compiled": 0, "general": 4}
