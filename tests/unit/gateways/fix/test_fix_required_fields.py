"""Messages have the fields that the specification requires only under a condition.

Dictionaries do not check these conditions, which are in the comments of the message definitions.
docs/protocols/fix.md, Conditionally required fields, lists the exceptions.
"""

import pytest

from oms.messages import admin_commands as ac
from oms.messages.rule_versions import RULES_REQUIRED_FIELDS
from tests.support.older_rules import begin_with_rules
from tests.unit.gateways.fix.fix_requests import play_requests
from tests.unit.gateways.fix.test_fix_absence import COMPLETE, Desk
from tests.unit.gateways.fix.test_fix_lists import VERSIONS, Trader
from tests.unit.gateways.fix.test_fix_orders import logged_on
from tests.unit.gateways.fix.test_fix_wording import reports
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

FIX42 = b"FIX.4.2"
# A message with all of the first fields must have the second ones. A bare tag has any value.
IN_EVERY_VERSION = [
    ("35=8", "38"),
    ("35=8 150=5", "41"),
    ("35=8 150=D", "378"),
    ("35=8 59=6", "126"),
    ("35=8 40=2", "44"),
    ("35=8 40=3", "99"),
    ("35=8 40=4", "44 99"),
    ("35=8 40=P", "18"),
    ("48", "22"),
    ("35=9 102=1", "37=NONE 39=8"),
    ("35=j", "379"),
]
IN_42 = [
    ("35=8", "32 31"),
    *((f"35=8 20=0 150={exec_type}", "32=0 31=0") for exec_type in "0458CD"),
    ("35=8 20=3", "32=0 31=0"),
    ("35=8 20=1", "19"),
]
AFTER_42 = [("35=8 150=F", "32 31"), ("35=8 150=H", "19"), ("35=r 531=0", "532")]
ORDERS = [
    "1=A1|111=10",
    "59=6|432=20261001",
    "59=3",
    "40=3|44=|99=120",
    "40=4|99=120|44=121",
    "40=P|18=R|211=-0.02",
    "44=99.001",
    "1=NOBODY",
    "55=NONE|40=4|99=120|44=121|59=6|432=20261001",
    "100=XLON|40=P|18=R|211=-0.02",
    "40=1",
    "99=120",
]


def has(message, words):
    fields = (word.encode().partition(b"=") for word in words.split())
    return all(tag in message and value in {b"", message[tag]} for tag, _, value in fields)


async def follow_order(me, changes, *, is_42):
    """The reports of an order repeat its fields, and each response identifies its request."""
    sent = dict(field.split("=") for field in f"44=99|{changes}".split("|"))
    repeated = " ".join(tag for tag in ("1", "44", "99", *["211"] * is_42) if sent.get(tag))
    answers = await me.ask("D", changes, *["35=8"] * (2 if "59=3" in changes else 1))
    status = "" if is_42 else "790=S#"
    answers += await me.ask("H", status, f"35=8 {status}")
    answers += await me.ask("D", changes, "35=8 103=6")
    answers += await me.ask("F", "", "11=c# 41=a#")
    assert [one for one in answers if has(one, "35=8") and not has(one, repeated)] == []


async def follow_list(me):
    other = await logged_on(me.served, "u2")
    await me.ask("E", "", "150=0 66=L#", "150=0 66=L#")
    await me.ask("G", "38=50", "150=5 41=a# 66=L#", "150=D 66=L#")
    other.enter(1, qty=50, _54="2")
    await me.expect("39=2 32=50 31=99 66=L0", "150=D 66=L0")
    await me.ask("K", "", "150=4 66=L#")
    me.served.venue.apply([ac.BustTrade(1, 1, 2, 1 << 62, 1)])
    await me.expect("19=1-1 66=L0")
    await me.ask("H", "11=b#", "39=4 66=L#")
    await me.ask("K", "", "35=j 379=L#")


@VERSIONS
def test_every_message_of_a_varied_flow_has_its_required_fields(version):
    is_42 = version == FIX42

    async def scenario(me):
        await follow_list(me)
        for number, changes in enumerate(ORDERS, 1):
            me.case = number
            await follow_order(me, changes, is_42=is_42)
        me.case += 1
        await me.ask("D", "", "150=0")
        if not is_42:
            await me.ask("AF", "585=1|55=NONE", "584=Q#")
            await me.ask("q", "530=1|55=NONE", "35=r 11=m#")
        me.served.venue.apply([ac.EndDay(1, 1, 3, 1 << 62)])
        me.served.venue.apply([])  # This entry expires the day orders.
        await me.served.until(lambda: any(has(one, "150=C") for one in me.line.messages))
        for condition, required in IN_EVERY_VERSION + (IN_42 if is_42 else AFTER_42):
            concerned = [one for one in me.line.messages if has(one, condition)]
            assert concerned, condition
            assert [one for one in concerned if not has(one, required)] == [], condition

    play_requests(scenario, version)


@pytest.mark.parametrize("is_next_day", [False, True])
def test_a_report_from_before_the_rule_version_is_resent_unchanged(is_next_day, monkeypatch):
    begin_with_rules(monkeypatch, RULES_REQUIRED_FIELDS - 1)

    async def enter(served, line, number):
        """The compiled code reports the first order, and the Python code rejects the second."""
        line.enter(number, _21="1", _59="1")
        line.enter(number + 1, _21="1", _44="99.001")
        await served.until(lambda: len(reports(line, 0)) == number + 2)

    async def scenario(served):
        desk = Desk(served)
        session = desk.session
        terms = session.default_account_id, session.options, 0, 0, COMPLETE
        desk.administer(ac.SetSession, session.session_id, *terms)
        desk.trader = await Trader.log_on(served, FIX42)
        line = desk.trader.line
        await enter(served, line, 0)
        desk.administer(ac.SetRules, RULES_REQUIRED_FIELDS)
        await enter(served, line, 2)
        first = reports(line, 0)
        assert [dict(one).get(b"32") for one in first] == [None, None, b"0", b"0"]
        await desk.drop()
        if is_next_day:
            desk.night()
            later = await Trader.log_on(served, FIX42)
        else:
            later = await Trader.log_on(served, FIX42, number=line.next_number)
            later.send("35=2|7=1|16=0")
        await served.until(lambda: len(reports(later.line, 0)) == len(first))
        assert [*map(body, reports(later.line, 0))] == [*map(body, first)]

    play(scenario, FIX)


def body(fields):
    return [field for field in fields if field[0] not in {b"34", b"75", b"97"}]
