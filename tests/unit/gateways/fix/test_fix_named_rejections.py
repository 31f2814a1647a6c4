"""Rejections name their field, responses repeat the request's identifier, and resends agree."""

import pytest

from tests.unit.gateways.fix.fix_requests import ISIN, play_requests
from tests.unit.gateways.fix.test_fix_wording import logged_on_after

FIXT = b"FIXT.1.1"
VERSIONS = pytest.mark.parametrize("version", [b"FIX.4.2", b"FIX.4.4", FIXT])
_OF_A_SENDING = (b"9", b"10", b"43", b"52", b"122")
MISTAKES = {
    "100=XLON": "NOT_OFFERED: ExDestination (100) is XLON",
    "63=2": "NOT_OFFERED: SettlType (63) is 2, but must be 0",
    "100=XLON|167=OPT": "UNKNOWN_INSTRUMENT: SecurityType (167) is OPT, but must be CS",
    "55=|48=XX|22=4": "UNKNOWN_INSTRUMENT: SecurityID (48) is XX",
    "54=3": "BAD_SIDE: Side (54) is 3",
    "59=8": "NOT_OFFERED: TimeInForce (59) is 8",
    "18=6 G": "NOT_OFFERED: ExecInst (18) is 6 G",
    "40=1": "BAD_ORDER_TYPE: Price (44) is 99, which conflicts with OrdType (40)",
    "40=K": "BAD_ORDER_TYPE: Price (44) is 99, which conflicts with OrdType (40)",
    "99=98": "BAD_STOP: StopPx (99) is 98, which conflicts with OrdType (40)",
    "211=1": "BAD_PEG: PegOffsetValue (211) is 1, which conflicts with OrdType (40)",
    "1094=2": "BAD_PEG: PegPriceType (1094) is 2, which conflicts with OrdType (40)",
    "40=P|1094=7": "NOT_OFFERED: PegPriceType (1094) is 7",
    "40=P|18=R|1094=2": "BAD_PEG: PegPriceType (1094) is 2, which conflicts with ExecInst (18)",
    "111=10|1138=20": "BAD_DISPLAY: DisplayQty (1138) is 20, which conflicts with MaxFloor (111)",
    "1100=4|1102=101": "NOT_OFFERED: TriggerType (1100) is 4",
    "126=20260922-15:00:00": (
        "BAD_EXPIRE_TIME: ExpireTime (126) is 20260922-15:00:00, which conflicts with"
        " TimeInForce (59)"
    ),
    "432=20260922": (
        "BAD_EXPIRE_TIME: ExpireDate (432) is 20260922, which conflicts with TimeInForce (59)"
    ),
    "59=6|432=20260231": "BAD_EXPIRE_TIME: ExpireDate (432) is 20260231",
    "59=6|432=20260922|126=20260925-12:00:00": (
        "BAD_EXPIRE_TIME: ExpireDate (432) is 20260922, which conflicts with ExpireTime (126)"
    ),
    f"100=é{'x' * 200}|453=1|448={'p' * 110}": (
        f"NOT_OFFERED: ExDestination (100) is ??{'x' * 38}..."
    ),
}


def test_a_rejection_names_the_field_also_in_a_status_report():
    async def scenario(me):
        for mistake, text in MISTAKES.items():
            me.case += 1
            assert await me.rejection("D", mistake, "150=8") == text
            assert await me.rejection("H", "", "150=I 39=8") == text
        assert me.served.venue.engine.open_orders == 0

    play_requests(scenario, FIXT)


def test_values_that_request_nothing_else_are_accepted():
    accepted = {
        "40=3|99=110|44=0": "40=3",
        "99=0|211=0|386=0|454=0": "40=2",
        "1138=0": "111=0",
        "111=10|1138=10|1083=2|1084=1": "111=10",
        "40=P|1094=2": "18=M",
        "40=P|1094=4|18=P": "18=P",
        "40=P|1094=5|54=2|44=120": "18=R",
        "40=B|59=7": "40=2 59=7",
        "59=6|432=20260922|126=20260923-01:00:00": "126=20260923-01:00:00.000",
        "59=6|432=20261101": "126=20261102-05:00:00.000",  # This day has 25 hours in New York.
        "55=|48=OAK|22=8": "55=OAK",
        f"48={ISIN}": "55=OAK",
        "78=1|79=FUND|80=100|58=note|1028=Y": "39=0",
    }

    async def scenario(me):
        for fields, report in accepted.items():
            me.case += 1
            await me.ask("D", fields, f"150=0 {report}")
        await me.ask("F", "37=NONE|38=1", "150=4 151=0")

    play_requests(scenario, FIXT)


def test_fix_42_enters_orders_for_the_close():
    async def scenario(me):
        await me.ask("D", "40=5|44=", "150=0 40=5 58=DORMANT")
        await me.ask("D", "11=x|40=B", "150=0 40=B 44=99 58=DORMANT")
        text = await me.rejection("D", "11=y|40=B|59=1")
        assert text == "NOT_OFFERED: TimeInForce (59) is 1, which conflicts with OrdType (40)"

    play_requests(scenario, b"FIX.4.2")


@pytest.mark.parametrize("msg_type", ["F", "G"])
def test_a_repeated_change_has_the_same_rejection(msg_type):
    async def scenario(me):
        await me.ask("D", "453=1|448=ANN", "150=0")
        for header in ("", "97=Y|"):
            text = await me.rejection(msg_type, f"{header}207=XLON", "35=9 39=0")
            assert text == "NOT_OFFERED: SecurityExchange (207) is XLON"
        await me.ask(msg_type, "11=x|41=other|207=XLON", "35=9 102=1 58=ORDER_NOT_CANCELABLE")
        await me.ask("H", "", "39=0 38=100 448=ANN")

    play_requests(scenario)


def test_an_order_id_alone_is_rejected_with_an_explanation():
    async def scenario(me):
        await me.ask("D", "", "150=0 37=1")
        longest = "x" * 62
        for msg_type in "FG":
            text = await me.rejection(msg_type, f"11={longest}|41=|37=1", f"380=5 379={longest}")
            assert text == "OrigClOrdID (41) is required; OrderID (37) is not sufficient"
        text = await me.rejection("H", "11=|37=1|790=R", "35=j 380=5 379=R")
        assert text == "ClOrdID (11) is required; OrderID (37) is not sufficient"
        await me.ask("H", "", "39=0")

    play_requests(scenario, FIXT)


@VERSIONS
def test_a_business_reject_from_the_client_is_counted_and_not_answered(version):
    async def scenario(me):
        await me.ask("j", "45=1|372=8|380=3")
        await me.ask("D", "", "150=0")

    play_requests(scenario, version)


@VERSIONS
def test_a_business_reject_has_the_identifier_of_the_request(version):
    async def scenario(me):
        assert await me.rejection("c", "320=R2|321=3", "35=j 379=R2") == "unsupported message type"
        (response,) = await me.ask("c", f"320={'x' * 63}|321=3", "35=j 380=3 372=c")
        assert (response.get(b"379"), response[b"58"]) == (None, b"unsupported message type")

    play_requests(scenario, version)


def test_a_status_report_has_the_identifier_of_the_request():
    async def scenario(me):
        name, longest = "n" * 64, "r" * 62
        await me.ask("D", "", "150=0")
        await me.ask("G", f"11={name}", "150=5")
        await me.ask("H", "790=R", f"790=R 11={name} 41=a#")
        await me.ask("H", f"11={name}|790={longest}", f"790={longest} 11={name} 39=0")
        await me.ask("H", f"11=other|790={longest}", f"790={longest} 11=other 39=8")
        await me.ask("F", "", "35=9")
        await me.ask("H", "11=c#|790=R", f"790=R 11={name} 39=0")
        await me.ask("H", f"790={longest}r", "35=3 371=790")

    play_requests(scenario)


def responses(line):
    return [
        [field for field in fields if field[0] not in _OF_A_SENDING]
        for fields in line.fields
        if dict(fields)[b"35"] in {b"8", b"9", b"j", b"r"}
    ]


def test_another_connection_resends_the_same_messages():
    async def scenario(me):
        await me.ask("D", "55=|48=OAK|22=8", "150=0 48=OAK")
        await me.ask("D", "11=x|100=XLON", "150=8")
        await me.ask("G", "100=XLON", "35=9")
        await me.ask("F", "207=XLON", "35=9")
        await me.ask("q", "336=1", "35=r 531=0")
        await me.ask("H", "790=R", "790=R")
        await me.ask("c", "320=R|321=3", "379=R")
        first = responses(me.line)
        later = await logged_on_after(me.served, me.line)
        later.send(b"2", (b"7", b"1"), (b"16", b"0"))
        await me.served.until(lambda: len(responses(later)) == len(first))
        assert responses(later) == first

    play_requests(scenario)
