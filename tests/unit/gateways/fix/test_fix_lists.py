"""NewOrderList and ListCancelRequest over a socket, in both versions of FIX."""

import pytest

from oms.messages import admin_commands as ac
from oms.messages.commands import Login
from oms.messages.enums import DayLimit, Phase
from oms.messages.link import GetOpenOrders
from tests.unit.gateways.fix.test_fix_copies import reader_and_trader, told
from tests.unit.gateways.fix.test_fix_orders import check, logged_on
from tests.unit.gateways.fix.test_fix_wording import reports
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

TIME = "60=20260921-12:00:00"
ENTRY = "54=1|38=100|40=2|44=99"
PROFIT = "54=2|38=100|40=2|44=101|59=1"
STOP = "54=2|38=100|40=3|99=97|59=1"
ANN = "453=1|448=ANN|447=D|452=12"
VERSIONS = pytest.mark.parametrize("version", [b"FIX.4.4", b"FIX.4.2", b"FIXT.1.1"])


def send(line, text):
    """Send a message that is written as `35=K|66=L|...`."""
    (_, msg_type), *fields = (tuple(field.split(b"=", 1)) for field in text.encode().split(b"|"))
    line.send(msg_type, *fields)


def order_list(*orders, contingency=2, list_id="L", prefix="a", header=""):
    count = len(orders)
    entries = [f"11={prefix}{n}|67={n}|55=OAK|{order}" for n, order in enumerate(orders, 1)]
    head = f"35=E|{header}66={list_id}|394=3|1385={contingency}|68={count}|73={count}"
    return "|".join((head, *entries))


BRACKET = order_list(ENTRY, PROFIT, STOP)
CANCEL = f"35=K|66=L|{TIME}"


class Trader:
    """A client whose messages are checked one after another, so that none goes unnoticed."""

    def __init__(self, served, line):
        self.served, self.line, self._seen = served, line, len(line.messages)

    @classmethod
    async def log_on(cls, served, version=b"FIX.4.4", *, number=1, more=()):
        line = await served.connect()
        line.begin_string, line.next_number = version, number
        line.login(more=more)
        await served.until(lambda: bool(line.messages))
        check(line.messages[0], "35=A")
        return cls(served, line)

    def send(self, *texts):
        for text in texts:
            send(self.line, text)

    async def expect(self, *expected):
        """Check all messages up to the response to a TestRequest, and return them."""
        messages, end = self.line.messages, self._seen + len(expected)
        await self.served.until(lambda: len(messages) >= end)
        self.send("35=1|112=end")
        await self.served.until(lambda: len(messages) > end)
        found, self._seen = messages[self._seen : end], end + 1
        for message, words in zip(found, expected, strict=True):
            check(message, words)
        check(messages[end], "35=0")
        return found

    async def enter_bracket(self, text=BRACKET):
        self.send(text)
        return await self.expect("11=a1 150=0 66=L", *["150=0 39=0 66=L 58=DORMANT"] * 2)


def administer(served, number, command, *arguments):
    served.venue.apply([Login(1, 1, 1)])
    served.venue.apply([command(1, 1, number, 1 << 62, *arguments)])


@VERSIONS
def test_a_bracket_is_released_reduced_stopped_and_resent(version):
    is_44 = version != b"FIX.4.2"

    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        accepted = await me.enter_bracket()
        assert [one.get(b"636") for one in accepted] == [None, *[b"N" if is_44 else None] * 2]
        other.enter(1, qty=100, _54="2")
        released = f"150=D 66=L 58=RELEASED 378={'8 636=Y' if is_44 else 4}"
        await me.expect("11=a1 39=2 66=L", f"11=a3 {released}", f"11=a2 {released}")
        other.enter(2, qty=30, _44="101")
        await me.expect("11=a2 39=1 14=30 66=L", "11=a3 150=D 378=5 38=70 151=70 58=LINKED 66=L")
        other.enter(3, qty=71, _44="97")
        other.enter(4, qty=1, _44="97", _54="2")
        await me.expect(
            "11=a2 150=4 14=30 58=LINKED 66=L",
            "11=a3 150=D 58=ELECTED 66=L",
            "11=a3 39=2 14=70 6=97 66=L",
        )
        me.send(CANCEL)
        await me.expect("35=j 372=K 380=1")

        first = reports(me.line, 0)
        served.venue.elect("n2")
        later = await Trader.log_on(served, version, number=me.line.next_number)
        later.send("35=2|7=1|16=0")
        await served.until(lambda: len(reports(later.line, 0)) == len(first))
        assert reports(later.line, 0) == first

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("contingency", "effect"), [(1, "150=4 151=0"), (3, "150=D 151=70"), (4, "150=D 151=70")]
)
def test_contingency_type_selects_the_effect_of_a_partial_fill(contingency, effect):
    async def scenario(served):
        me, other = await Trader.log_on(served), await logged_on(served, "u2")
        me.send(order_list(PROFIT, STOP, contingency=contingency))
        accepted = await me.expect("11=a1 150=0 66=L", "11=a2 150=0 66=L")
        assert not any(b"636" in one for one in accepted)
        other.enter(1, qty=30, _44="101")
        await me.expect("11=a1 39=1", f"11=a2 {effect} 58=LINKED")
        me.send(CANCEL)
        await me.expect(*["150=4 66=L"] * (1 if contingency == 1 else 2))
        assert served.venue.engine.open_orders == 0

    play(scenario, FIX)


@VERSIONS
def test_a_list_cancel_waits_for_earlier_requests_and_keeps_its_place(version):
    async def scenario(served):
        me = await Trader.log_on(served, version)
        replace = f"35=G|11=b3|41=a3|21=1|55=OAK|{TIME}|{STOP.replace('97', '96')}"
        me.send(BRACKET, replace, CANCEL, f"35=D|11=after|21=1|55=OAK|{TIME}|{ENTRY}")
        found = await me.expect(
            *["150=0"] * 3, "11=b3 150=5 66=L 58=DORMANT", "11=b3 150=4 66=L",
            "11=a1 150=4 58=LINKED", "11=a2 150=4 58=LINKED", "11=after 150=0",
        )  # fmt: skip
        assert b"66" not in found[-1]
        assert not any(b"636" in one for one in found[4:])

    play(scenario, FIX)


def test_a_list_cancel_after_a_rejected_list_leaves_other_orders_alone():
    async def scenario(served):
        me = await Trader.log_on(served)
        me.send(f"35=D|11=a3|55=OAK|{TIME}|{ENTRY}", BRACKET, CANCEL)
        rejected = "150=8 66=L 58=BAD_ORDER_TYPE"
        await me.expect("150=0", rejected, rejected, "11=a3 103=6 66=L", "35=j 380=1")
        assert served.venue.engine.open_orders == 1

    play(scenario, FIX)


def test_a_list_of_an_earlier_day_is_found_by_its_list_id():
    """All lists with that ListID are canceled, and no others."""

    async def scenario(served):
        me = await Trader.log_on(served)
        for prefix, list_id in ("aL", "bM", "cL"):
            me.send(order_list(PROFIT, STOP, contingency=3, prefix=prefix, list_id=list_id))
        await me.expect(*["150=0"] * 6)
        served.venue.new_day()
        await served.until(lambda: me.line.messages[-1][b"35"] == b"5")
        me = await Trader.log_on(served)
        me.send(CANCEL)
        canceled = [f"11={name} 150=4 66=L" for name in ("a2", "a1", "c2", "c1")]
        await me.expect(*["35=4 123=Y"] * 6, *canceled)
        me.send(f"35=K|66=M|{TIME}")
        await me.expect("11=b2 150=4 66=M", "11=b1 150=4 66=M")
        assert sum(isinstance(one, GetOpenOrders) for _, one in served.venue.requests) == 1

    play(scenario, FIX)


def test_a_waiting_list_cancel_is_requested_again_after_a_lost_connection():
    async def scenario(served):
        me = await Trader.log_on(served)
        await me.enter_bracket()
        number = me.line.next_number
        served.venue.down = {"n1", "n2", "n3"}
        me.send(CANCEL)
        await served.until(lambda: isinstance(served.venue.requests[-1][1], GetOpenOrders))
        me.line.writer.close()
        served.venue.down = set()
        later = await Trader.log_on(served, number=number + 1)
        await served.until(lambda: bool(later.line.of_type(b"2")))
        check(later.line.of_type(b"2")[0], f"7={number}")
        assert served.venue.engine.open_orders == 3

    play(scenario, FIX)


def test_a_replace_with_parties_keeps_the_list_id_also_at_a_new_login():
    async def scenario(served):
        me = await Trader.log_on(served)
        accepted = await me.enter_bracket(order_list(f"{ENTRY}|{ANN}", PROFIT, STOP))
        assert [one.get(b"448") for one in accepted] == [b"ANN", None, None]
        me = await Trader.log_on(served, number=me.line.next_number)
        rest = f"55=OAK|{TIME}|{STOP}"
        me.send(f"35=G|11=b|41=a3|{ANN}|{rest}", f"35=G|11=c|41=b|453=1|448=ANN|452=3|{rest}")
        await me.expect(*["35=4"] * 3, "11=b 66=L 452=12", "11=c 66=L 452=3")
        me.send("35=H|11=c|54=2")
        await me.expect("150=I 66=L 636=N 448=ANN")

    play(scenario, FIX)


def test_a_repeated_list_is_entered_once():
    async def scenario(served):
        me = await Trader.log_on(served)
        await me.enter_bracket()
        me.send(order_list(ENTRY, PROFIT, STOP, header="97=Y|"))
        await me.expect("11=a1 150=I 39=0 66=L", *["150=I 66=L 636=N"] * 2)
        me.send(BRACKET)
        await me.expect(*(f"11=a{n} 150=8 39=0 103=6 66=L" for n in (1, 2, 3)))
        me.send(CANCEL)
        await me.expect(*["150=4 66=L"] * 3)

    play(scenario, FIX)


def test_a_split_and_a_bust_are_reported_with_the_list_id():
    async def scenario(served):
        me, other = await Trader.log_on(served), await logged_on(served, "u2")
        await me.enter_bracket(order_list(f"{ENTRY}|59=1", PROFIT, STOP))
        administer(served, 1, ac.SetPhase, 1, Phase.HALTED)
        administer(served, 2, ac.SplitShares, 1, 2, 1)
        split = await me.expect(*["150=D 378=0 38=200 66=L"] * 3)
        assert {one[b"11"] for one in split if one.get(b"636") == b"N"} == {b"a2", b"a3"}
        administer(served, 3, ac.SetPhase, 1, Phase.CONTINUOUS)
        other.enter(1, qty=40, _54="2", _44="49.50")
        await me.expect("11=a1 14=40")
        administer(served, 4, ac.BustTrade, 1)
        await me.expect("150=H 66=L", *["150=D 378=5 38=160 636=N 66=L"] * 2)
        me.send(CANCEL)
        await me.expect(*["150=4 66=L"] * 3)

    play(scenario, FIX)


@VERSIONS
def test_a_rejection_names_the_order_and_the_cause(version):
    async def scenario(served):
        me = await Trader.log_on(served, version)
        me.send(order_list(ENTRY, PROFIT, PROFIT))
        first, _, last = await me.expect(*(f"11=a{n} 150=8 39=8 66=L" for n in (1, 2, 3)))
        assert first[b"58"] == b"BAD_ORDER_TYPE: order 3 of the link was rejected with BAD_LINK"
        assert last[b"58"] == b"BAD_ORDER_TYPE: at least one of the two legs must be a stop order"
        me.send(order_list(ENTRY, PROFIT.replace("101", "101.00001"), prefix="b"))
        await me.expect("58=BAD_ORDER_TYPE", "11=b2 58=BAD_PRICE 44=101.00001 66=L")
        me.send(order_list(ENTRY, prefix="c"), CANCEL)
        await me.expect("11=c1 58=BAD_ORDER_TYPE", "35=j 380=1")

    play(scenario, FIX)


def changed(old, new):
    assert old in BRACKET
    return BRACKET.replace(old, new, 1)


MISTAKES = [
    (changed("1385=2|", ""), "35=j 380=5", "ContingencyType (1385) is required"),
    (changed("1385=2", "1385=5"), "35=3 371=1385 373=5", None),
    (changed("394=3", "394=1"), "35=j 380=0", "BidType (394) is 1, but must be 3"),
    (changed("394=3", "394=3|433=2"), "35=j", "ListExecInstType (433) is 2, but must be 1"),
    (changed("394=3", "394=3|893=N"), "35=j", "LastFragment (893) is N, but must be Y"),
    (changed("394=3", "394=3|69=slowly"), "35=j", "ListExecInst (69) is slowly"),
    (changed("68=3", "68=4"), "35=j", "TotNoOrders (68) must equal NoOrders (73)"),
    (order_list(*[ENTRY] * 4), "35=j", "NoOrders (73) must be 2 or 3"),
    (order_list(), "35=j", "NoOrders (73) must be 2 or 3"),
    (changed("66=L", f"66={'L' * 65}"), "35=3 371=66", None),
    (changed("11=a2", f"11={'a' * 65}"), "35=3 371=11", None),
    (changed("67=2", "67=3"), "35=j", "order 2: ListSeqNo (67) must be 2"),
    (changed("67=2|", ""), "35=3 371=67 373=1", "order 2: Required tag missing"),
    (changed("44=101", "44=101|44=102"), "35=3 371=44 373=13", None),
    (changed("44=101", "44=101|453=2|448=ANN"), "35=3 371=453 373=16", None),
    (
        changed("44=101", f"44=101|453=1|448={'x' * 120}"), "35=3 371=453",
        "order 2: ListID and Parties must not exceed 128 bytes",
    ),
    (changed("40=3|", ""), "35=j 380=5", "order 3: OrdType (40) is required"),
    (changed("40=3", "40=7"), "35=j", "order 3: OrdType (40) is 7"),
    (changed("59=1", "59=5"), "35=j", "order 2: TimeInForce (59) is 5"),
    (changed("59=1", "18=G"), "35=j", "order 2: ExecInst (18) is G"),
    (changed("59=1", "100=N"), "35=j", "order 2: ExDestination (100) is N"),
    (changed("59=1", "167=OPT"), "35=j", "order 2: SecurityType (167) is OPT, but must be CS"),
    (
        changed("99=97", "99=97|44=96"), "35=j 379=L",
        "order 3: Price (44) is 96, which conflicts with OrdType (40)",
    ),
    (
        order_list(PROFIT, STOP.replace("100", "50"), contingency=4), "35=j",
        "ContingencyType (1385) 4 requires equal values of OrderQty (38)",
    ),
    (CANCEL.replace("66=", "128=FAR|66="), "35=j 372=K 379=L", "DeliverToCompID (128) is FAR"),
]  # fmt: skip


def test_an_unsupported_field_is_rejected_by_name():
    async def scenario(served):
        me = await Trader.log_on(served)
        for text, expected, why in MISTAKES:
            me.send(text)
            (response,) = await me.expect(expected)
            assert why is None or response[b"58"].decode() == why
        assert served.venue.engine.open_orders == 0
        longest = order_list(f"{ENTRY}|453=1|448={'x' * 50}", STOP, list_id="L" * 64)
        me.send(longest)
        await me.expect(*[f"150=0 66={'L' * 64}"] * 2)

    play(scenario, FIX)


def test_a_drop_copy_has_the_list_id_and_cannot_send_lists():
    async def scenario(served):
        reader, line = await reader_and_trader(served)
        me = Trader(served, line)
        me.send(BRACKET, CANCEL)
        own = await me.expect(*["66=L"] * 6)
        await served.until(lambda: len(reader.of_type(b"8")) == len(own))
        copied = {b"797": b"Y", b"115": b"U2"}
        assert [told(one) for one in reader.of_type(b"8")] == [told(one) | copied for one in own]
        copies = Trader(served, reader)
        copies.send(BRACKET, CANCEL)
        await copies.expect("35=j 380=6", "35=j 380=6")

    play(scenario, FIX)


@pytest.mark.parametrize(
    ("version", "terms", "phase"),
    [
        (b"FIX.4.4", "40=2|44=100|59=7", Phase.CLOSING_AUCTION),
        (b"FIX.4.4", "40=1|59=7", Phase.CLOSING_AUCTION),
        (b"FIX.4.2", "40=B|44=100", Phase.CLOSING_AUCTION),
        (b"FIX.4.2", "40=5", Phase.CLOSING_AUCTION),
        (b"FIX.4.4", "40=2|44=100|59=2", Phase.OPENING_AUCTION),
        (b"FIX.4.2", "40=2|44=100|59=2", Phase.OPENING_AUCTION),
    ],
)
def test_an_order_for_an_auction_is_dormant_until_it_begins(version, terms, phase):
    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        order, shown = f"21=1|55=OAK|54=1|{TIME}|{terms}", terms.replace("|", " ")
        dormant = f"{shown} 58=DORMANT" + (" 636=N" if version != b"FIX.4.2" else "")
        me.send(f"35=D|11=a|38=20|{order}", f"35=G|11=b|41=a|38=10|{order}")
        await me.expect(f"150=0 {dormant}", f"150=5 {dormant}")
        other.enter(1, _54="2", _44="100")
        await me.expect()
        administer(served, 1, ac.SetPhase, 1, phase)
        await me.expect(f"150=D 58=RELEASED {shown}")
        is_close = phase == Phase.CLOSING_AUCTION
        administer(served, 2, ac.SetPhase, 1, Phase.CLOSED if is_close else Phase.CONTINUOUS)
        await me.expect(f"11=b 39=2 32=10 31=100 {shown}")

    play(scenario, FIX)


def test_an_order_type_for_the_close_rejects_another_time_in_force():
    async def scenario(served):
        me = await Trader.log_on(served, b"FIX.4.2")
        me.send(f"35=D|11=a|21=1|55=OAK|54=1|38=10|40=5|59=1|{TIME}")
        await me.expect("150=8 58=NOT_OFFERED")

    play(scenario, FIX)


@VERSIONS
def test_a_daily_limit_cancels_and_rejects_with_its_reason(version):
    async def scenario(served):
        me, other = await Trader.log_on(served, version), await logged_on(served, "u2")
        administer(served, 1, ac.SetDayLimits, 1, DayLimit.FILLS, 0, 0, 0, 1)
        me.line.enter(1, qty=20, _21="1")
        await me.expect("150=0")
        other.enter(1, _54="2")
        _, canceled = await me.expect("39=1", "150=4 14=10 58=RESTRICTED")
        assert b"has reached a daily limit" in canceled[b"58"]
        me.line.enter(2, _21="1")
        (rejected,) = await me.expect("150=8 103=0 58=RESTRICTED")
        assert rejected[b"58"].endswith(b": fills 1, limit 1")

    play(scenario, FIX)
