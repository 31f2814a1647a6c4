"""The rejection of an invalid quantity, price or expiry names its field and its real cause."""

import lzma
from pathlib import Path

import msgspec
import pytest

from tests.support import link_venue
from tests.unit.gateways.fix.fix_requests import Requester, gateway_with_settings, play_requests
from tests.unit.gateways.fix.test_fix_named_rejections import FIXT, responses
from tests.unit.gateways.fix.test_fix_next_day import DATED
from tests.unit.gateways.served_venue import play

OLD_DAYS = Path(__file__).parents[3] / "golden/fix_days_0.39.0.bin"
TOO_LATE = "is too late: use a date before 21160220"
LAST_EXPIRY = "59=6|126=21160220-23:53:38"
MISTAKES = {
    "44=0": "BAD_PRICE: Price (44) must be greater than 0",
    "44=0.00|59=1": "BAD_PRICE: Price (44) must be greater than 0",
    "44=": "BAD_PRICE: Price (44) is required",
    "44=0|40=4|99=110": "BAD_STOP: Price (44) must be greater than 0",
    "44=99.00001": "BAD_PRICE: Price (44) has too many decimal places: maximum 4",
    f"44={10**19}": "BAD_PRICE: Price (44) is out of range: maximum 200000",
    "38=": "BAD_QUANTITY: OrderQty (38) is required",
    "38=0": "BAD_QUANTITY: OrderQty (38) must be greater than 0",
    "38=-1": "BAD_QUANTITY: OrderQty (38) must not be negative",
    "110=-1": "BAD_QUANTITY: MinQty (110) must not be negative",
    "111=-5": "BAD_QUANTITY: MaxFloor (111) must not be negative",
    "111=1.5": "BAD_QUANTITY: MaxFloor (111) has too many decimal places: maximum 0",
    "111=2147483648": "BAD_QUANTITY: MaxFloor (111) is out of range: maximum 2147483647",
    "59=6|126=21160220-23:53:39": f"BAD_EXPIRE_TIME: ExpireTime (126) {TOO_LATE}",
    "59=6|432=21160220": f"BAD_EXPIRE_TIME: ExpireDate (432) {TOO_LATE}",
    "59=6|432=20010102": "BAD_EXPIRE_TIME: ExpireDate (432) is before the current trading date",
}
OF_NEW_ORDERS = {
    "40=3|44=": "BAD_STOP: StopPx (99) is required",
    "40=4|54=2|99=90|44=0": "BAD_PRICE: Price (44) must be greater than 0",
    "40=4|99=0": "BAD_STOP: StopPx (99) must be greater than 0",
    "40=P|1094=2|44=": "BAD_PRICE: Price (44) is required",
    "40=P|1094=2|211=300000": "BAD_PEG: the offset (211) is out of range: maximum 200000",
    "1138=-1": "BAD_QUANTITY: DisplayQty (1138) must not be negative",
    "59=6|432=99991231": f"BAD_EXPIRE_TIME: ExpireDate (432) {TOO_LATE}",
    "59=6|126=99991231-23:59:59": f"ExpireTime (126) {TOO_LATE}",
    "59=6|126=99991331-23:59:59": "Incorrect data format for value",
}


@pytest.mark.parametrize("version", [b"FIX.4.2", FIXT])
def test_new_orders_and_replaces_also_after_the_compiled_reader_has_their_shapes(version):
    async def scenario(me):
        for valid in ("", "59=1", "110=0", "111=10", LAST_EXPIRY, "59=6|432=21160219"):
            me.case += 1
            await me.ask("D", valid, "150=0")
            await me.ask("G", valid, "150=5")
        await me.ask("D", "11=open", "150=0")
        for mistake, text in [*MISTAKES.items()] * 2:
            me.case += 1
            assert await me.rejection("D", mistake, "150=8") == text
            assert await me.rejection("G", f"41=open|{mistake}", "35=9 434=2 39=0") == text

    play_requests(scenario, version)


def test_status_reports_and_repeated_replaces():
    async def scenario(me):
        await me.ask("D", "11=open|453=1|448=ANN", "150=0")
        for mistake, text in MISTAKES.items():
            me.case += 1
            await me.ask("D", mistake, "150=8")
            assert await me.rejection("H", "", "150=I 39=8") == text
            for header in ("", "97=Y|"):
                assert await me.rejection("G", f"{header}41=open|{mistake}", "434=2") == text
        await me.ask("H", "11=open", "39=0 38=100 44=99 448=ANN")

    play_requests(scenario)


def test_other_order_types_and_distant_years():
    async def scenario(me):
        for mistake, text in OF_NEW_ORDERS.items():
            me.case += 1
            assert await me.rejection("D", mistake) == text

    play_requests(scenario, FIXT)


def test_orders_of_a_list():
    async def scenario(me):
        rejected = "150=8 66=L#"
        for mistake, text in MISTAKES.items():
            me.case += 1
            entry, _ = await me.ask("E", mistake, rejected, rejected)
            assert entry[b"58"].decode() == text
        me.case += 1
        _, leg = await me.ask("E", "", rejected, rejected, leg="99=0")
        assert leg[b"58"] == b"BAD_STOP: StopPx (99) must be greater than 0"
        me.case += 1
        entry, _ = await me.ask("E", "59=6|432=99991231", rejected, rejected)
        assert entry[b"58"].decode() == f"BAD_EXPIRE_TIME: ExpireDate (432) {TOO_LATE}"

    play_requests(scenario)


@pytest.mark.parametrize(("length", "start"), [(70, "MaxFloor (111)"), (85, "a quantity is")])
def test_the_cause_displaces_no_field_of_the_report(length, start):
    async def scenario(me):
        party = "p" * length
        text = await me.rejection("D", f"111=-5|453=1|448={party}", f"111=-5 448={party}")
        assert text.startswith(f"BAD_QUANTITY: {start}")

    play_requests(scenario)


@pytest.mark.parametrize("rule_version", [8, 11])
def test_a_day_that_began_under_older_rules_is_resent_unchanged(rule_version, monkeypatch):
    """Release 0.39.0 wrote the log and the responses, for MISTAKES and for other bad requests."""
    day = msgspec.msgpack.decode(lzma.decompress(OLD_DAYS.read_bytes()))[rule_version]
    first = [[tuple(field) for field in fields] for fields in day["responses"]]
    monkeypatch.setattr(link_venue, "build_genesis", lambda *_, **__: day["entries"])
    monkeypatch.setattr(link_venue, "GATEWAY_ID", link_venue.GATEWAY_ID + 1)  # A new process.

    async def scenario(served):
        served.venue.clock.now_ns += 10**9
        served.venue.raise_rules()
        line = (await Requester.log_on(served, number=day["next_number"])).line
        line.send(b"2", (b"7", b"1"), (b"16", b"0"))
        await served.until(lambda: len(responses(line)) >= len(first))
        assert responses(line) == first

        me = Requester(served, line)
        await me.ask("D", f"97=Y|11=dated|{DATED}", "150=I 39=0")
        for mistake, text in MISTAKES.items():
            me.case -= 1
            assert await me.rejection("D", mistake) == text

    play(scenario, gateway_with_settings())
