"""A request that names a rejected replace or cancel is answered with its order's current state."""

import pytest

from oms.messages.rule_versions import RULES_PENDING_IDS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.test_fix_duplicates import cancel, new_order, replace
from tests.unit.gateways.fix.test_fix_lists import Trader
from tests.unit.gateways.fix.test_fix_orders import logged_on
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import ServedVenue, play

STATUS = "35=H|11=Z|55=OAK|54=1"
UNKNOWN = "35=9 37=NONE 39=8 102=1"


async def reject_a_replace(served: ServedVenue) -> Trader:
    """Order X is open, and its replace Y has been rejected."""
    me: Trader = await Trader.log_on(served)
    me.send(new_order("X", 100), replace("Y", "X", 100).replace("44=98", "44=98.001"))
    await me.expect("150=0 37=1", "35=9 11=Y 37=1 39=0")
    return me


def test_a_chain_of_rejected_changes_follows_its_order() -> None:
    async def scenario(served: ServedVenue) -> None:
        me, other = await reject_a_replace(served), await logged_on(served, "u2")
        me.send(replace("Z", "Y", 90), cancel("C1", "Z"), cancel("C2", "C1"))
        rejections = await me.expect(*[f"35=9 37=1 39=0 41={name}" for name in ("Y", "Z", "C1")])
        assert all(one[b"58"].endswith(b"current ClOrdID is X") for one in rejections)

        me.send(replace("W", "X", 80))
        await me.expect("150=5")
        other.enter(1, qty=30, _54="2", _44="98")
        await me.expect("39=1")
        me.send(cancel("C3", "Z"), STATUS)
        rejection, _ = await me.expect("35=9 37=1 39=1 41=Z", "150=I 37=1 39=1 11=W 41=Z 14=30")
        assert rejection[b"58"].endswith(b"current ClOrdID is W")

        other.enter(2, qty=50, _54="2", _44="98")
        await me.expect("39=2")
        me.send(cancel("C4", "Z"), STATUS)
        await me.expect("35=9 37=1 39=2 41=Z 102=0", "150=I 37=1 39=2 14=80")

    play(scenario, FIX)


def test_a_rejected_new_order_stays_unknown() -> None:
    async def scenario(served: ServedVenue) -> None:
        me = await Trader.log_on(served)
        me.send(new_order("X", 0), replace("Y", "X", 10), cancel("C", "Y"))
        await me.expect("150=8", UNKNOWN, UNKNOWN)

    play(scenario, FIX)


def test_the_earlier_rule_version_finds_no_order(monkeypatch: pytest.MonkeyPatch) -> None:
    begin_with_rules(monkeypatch, RULES_PENDING_IDS - 1)

    async def scenario(served: ServedVenue) -> None:
        me = await reject_a_replace(served)
        me.send(cancel("C", "Y"))
        await me.expect(UNKNOWN)

    play(scenario, FIX)
