"""Reports describe the trigger of a stop (docs/protocols/fix.md, Order types and attributes)."""

import msgspec
import pytest

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.reports import Reporter
from oms.messages.enums import EventFlag, EventKind, FixVersion, OrdType, Side, Trigger
from oms.venue.link.directory import DirectoryIndex
from tests.support.link_venue import NOW_NS
from tests.unit.gateways.fix.test_fix_dictionaries import named, record
from tests.unit.gateways.fix.test_fix_plain import NAMES, SESSION

TAGS = b"40 44 99 1100 1101 1102 1103 1104 1105 1107 1109".split()
BLOCK = "99=110 1100=4 1101=1 1102=110"


def described(case, since_ns=1, rules_14_since_ns=0):
    version, side, ord_type, trigger = case.split()
    views = msgspec.structs.replace(NAMES.views, rules_9_since_ns=1, rules_10_since_ns=since_ns)
    views = msgspec.structs.replace(views, rules_14_since_ns=rules_14_since_ns)
    reporter = Reporter(
        DirectoryIndex(views), session_id=SESSION, version=FixVersion[version], time_digits=3,
        security_ids={b"OAK": (b"US1", b"4")},
    )  # fmt: skip
    terms = record(EventKind.ORDER_TERMS, stop_price=1_100_000, trigger=Trigger[trigger])
    data = named(
        EventKind.ORDER_ACCEPTED,
        terms,
        limit_type=OrdType[ord_type],
        side=Side[side],
        flags=EventFlag.HAS_TERMS,
    )
    _, fields = reporter.report(data, len(data) - EVENT_BYTES)
    return b" ".join(b"=".join(field) for field in fields if field[0] in TAGS).decode()


@pytest.mark.parametrize(
    ("case", "expected"),
    [
        ("FIX42 SELL STOP IF_TOUCHED", "99=110"),
        ("FIX42 SELL STOP_LIMIT IF_TOUCHED", "44=99 99=110"),
        ("FIX44 SELL STOP IF_TOUCHED", "40=J 99=110"),
        ("FIX44 SELL STOP_LIMIT IF_TOUCHED", "44=99 99=110"),
        ("FIX44 SELL STOP BEST_PRICE", "40=3 99=110"),
        ("FIX50SP2 SELL STOP IF_TOUCHED", f"40=J {BLOCK} 1107=2 1109=U"),
        ("FIX50SP2 BUY STOP_LIMIT IF_TOUCHED", f"40=2 44=99 {BLOCK} 1107=2 1109=D"),
        ("FIX50SP2 SELL STOP BEST_PRICE", f"40=3 {BLOCK} 1107=3 1109=D"),
        ("FIX50SP2 BUY STOP BEST_PRICE", f"40=3 {BLOCK} 1107=1 1109=U"),
        ("FIX50SP2 BUY STOP LAST_TRADE", "40=3 99=110"),
    ],
)
def test_each_version_describes_the_trigger_with_its_own_fields(case, expected):
    assert described(case) == expected


@pytest.mark.parametrize("version", ["FIX42", "FIX44", "FIX50SP2"])
@pytest.mark.parametrize("since_ns", [0, NOW_NS, NOW_NS + 1])
def test_an_event_from_before_rule_version_10_is_resent_unchanged(version, since_ns):
    assert described(f"{version} SELL STOP IF_TOUCHED", since_ns) == "40=3 99=110"


@pytest.mark.parametrize(
    ("ord_type", "before"),
    [("STOP", f"40=3 {BLOCK}"), ("TRAILING_STOP", "40=P 99=110 1100=4 1101=1")],
)
def test_a_trigger_has_its_price_and_instrument_from_rule_version_14(ord_type, before):
    case, end = f"FIX50SP2 BUY {ord_type} BEST_PRICE", "1107=1 1109=U"
    required = f"{before[:4]} {BLOCK} 1103=OAK 1104=US1 1105=4 {end}"
    assert described(case, rules_14_since_ns=NOW_NS - 1) == required
    assert described(case, rules_14_since_ns=NOW_NS) == f"{before} {end}"
