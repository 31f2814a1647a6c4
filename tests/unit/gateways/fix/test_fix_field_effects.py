"""Each honored field of each request has an effect that a client can see, in every version.

A case names the tags whose effect it shows, and is skipped in a version that lacks one of them.
The test fails if the cases do not cover every honored field of the request.
"""

import pytest

from oms.gateways.fix.request_fields import Use
from tests.unit.gateways.fix.fix_requests import CUSIP, ELM_ISIN, ISIN, play_requests
from tests.unit.gateways.fix.test_fix_fields import EVERY_REQUEST, tags_of, tags_with

PARTIES = "453=1|448=ANN|447=D|452=12|802=1|523=DESK|803=1"
MIFID = "453=1|448=1001|447=P|452=122|2376=22|2593=1|2594=4|2595=Y|1724=5"
PEG = "40=P|18=P"  # It follows the best offer, and these cases enter no offer.
OLD = "43=Y|122=20260919-12:00:00"
LATER = "60=20260921-12:00:01"
POSS_DUP = "43=Y|122=20260921-14:13:20"
ACCEPTED, REPLACED, CANCELED, LEG = "150=0", "150=5", "150=4", "11=leg# 150=0"

# Each row has the tags, the fields of the original of a replace, the request, and its report.
APPLIED = [
    ("1", "1=A2", "1=A2", "1=A2"),
    ("38 44", "", "38=200|44=98.5", "38=200 44=98.5"),
    ("40 99", "40=4|99=110|44=111", "40=4|99=112|44=113", "40=4 99=112 44=113"),
    ("18", "", "18=6", "18=6"),
    ("211", f"{PEG}|211=-0.5", f"{PEG}|211=-0.25", "40=P 18=P 211=-0.25"),
    ("1094 211", "40=P|18=a|44=|211=20", "40=P|1094=8|44=|211=30", "40=P 18=a 211=30"),
    ("59", "", "59=1", "59=1"),
    ("126", "", "59=6|126=20260922-15:00:00", "59=6 126=20260922-15:00:00.000"),
    ("432", "", "59=6|432=20260922", "59=6 126=20260923-04:00:00.000"),
    ("110", "", "110=10", "110=10"),
    ("111", "", "111=10", "111=10"),
    ("1138", "", "1138=20", "111=20"),
    ("453 448 447 452 802 523 803", "", PARTIES, PARTIES.replace("|", " ")),
    ("2376 2593 2594 2595 1724", "", MIFID, MIFID.replace("|", " ")),
    ("48 22", f"48={CUSIP}|22=1", f"55=[N/A]|48={CUSIP}|22=1", f"55=OAK 48={CUSIP} 22=1"),
]  # fmt: skip
# Each row has the tags, fields that describe the venue, and fields that describe something else.
COMPARED = [
    ("100", "100=XNAS", "100=XLON"),
    ("207", "207=XNAS", "207=XLON"),
    ("1301", "1301=XNAS", "1301=XLON"),
    ("128", "128=QUORATE", "128=BROKER"),
    ("15", "15=USD", "15=EUR"),
    ("120", "120=USD", "120=EUR"),
    ("211", "211=0", "211=1"),
    ("461", "461=ESVUFR", "461=OCASPS"),
    ("48", f"48={ISIN}|22=4", f"48={ELM_ISIN}|22=4"),
    ("22", f"48={ISIN}|22=4", f"48={ISIN}|22=1"),
]


class Cases:
    """Numbers the cases of one request, and records the tags that they cover."""

    def __init__(self, me, version, msg_type):
        self._me, self._defined = me, set(tags_of(version, msg_type))
        self.covered = set()

    def begin(self, tags):
        """Whether the request has these fields."""
        wanted = set(tags.encode().split())
        self._me.case += 1
        if wanted <= self._defined:
            self.covered |= wanted
        return wanted <= self._defined

    def compared(self):
        for tags, right, wrong in COMPARED:
            if self.begin(tags):
                tag, value = wrong.partition("|")[0].split("=")
                yield right, wrong, f"({tag}) is {value}"


async def new_order(me, cases, msg_type="D"):
    legs = [LEG] if msg_type == "E" else []
    for tags, _, fields, report in APPLIED:
        if legs and PEG in fields:  # A list cannot contain a pegged order.
            continue
        if cases.begin(tags):
            leg = "38=200" if "|38=" in f"|{fields}" else "1=A2" if tags == "1" else ""
            await me.ask(msg_type, fields, f"{ACCEPTED} {report}", *legs, leg=leg)
    for right, wrong, text in cases.compared():
        assert text in await me.rejection(msg_type, f"11=x#|{wrong}")
        await me.ask(msg_type, right, ACCEPTED, *legs)
    cases.begin("11 55 54")
    leg = "55=ELM|54=1|99=60"
    await me.ask(msg_type, "11=z#|55=ELM|54=2|44=55", "150=0 11=z# 55=ELM 54=2", *legs, leg=leg)
    for tag in ("47", "528"):
        if cases.begin(tag):
            await me.ask(msg_type, f"{tag}=P", ACCEPTED, *legs)
            await me.ask("G", f"11=x#|{tag}=A", "35=9 58=NOT_OFFERED")
            await me.ask("G", f"{tag}=P", REPLACED)
    cases.begin("97 43 122")
    await me.ask(msg_type, "", ACCEPTED, *legs)
    await me.ask(msg_type, "97=Y", *["17=0 39=0"] * (1 + len(legs)))
    await me.ask(msg_type, f"11=x#|{OLD}", "58=TOO_LATE", *["150=8"] * len(legs), leg="11=y#")


async def new_list(me, cases):
    await new_order(me, cases, "E")
    cases.begin("66 67 68 73 1385")
    assert await me.rejection("E", "67=2") == "order 1: ListSeqNo (67) must be 1"
    assert await me.rejection("E", "68=3") == "TotNoOrders (68) must equal NoOrders (73)"
    await me.ask("E", "68=3|73=3", "35=3 371=73")
    pair = await me.ask("E", "1385=1|54=2|44=120", "150=0 66=L#", "150=0 66=L#")
    assert [b"58" in report for report in pair] == [False, False]  # Neither leg is dormant.


async def change(me, cases, msg_type="F", done=CANCELED):
    """Show the fields that a replace shares with a cancel."""
    for right, wrong, text in cases.compared():
        await me.ask("D", "", ACCEPTED)
        assert text in await me.rejection(msg_type, f"11=x#|{wrong}", "35=9 39=0")
        await me.ask(msg_type, right, done)
    cases.begin("11 41 37 1 55 54 97 43 122")
    (order,) = await me.ask("D", "", ACCEPTED)
    mistakes = {
        "41=other": "ORDER_NOT_CANCELABLE", "37=999999": "UNKNOWN_ID", "1=A2": "NOT_ENTITLED",
        "55=ELM": "UNKNOWN_INSTRUMENT", "54=2": "BAD_SIDE", OLD: "TOO_LATE",
    }  # fmt: skip
    for number, (mistake, reason) in enumerate(mistakes.items()):
        await me.ask(msg_type, f"11=x{number}-#|{mistake}", f"35=9 58={reason}")
    right = f"11=z#|37={order[b'37'].decode()}|1=A1"
    await me.ask(msg_type, right, f"{done} 11=z# 41=a#")
    await me.ask(msg_type, f"97=Y|{right}", "35=8 17=0")
    cases.begin("66")
    await me.ask("E", "", ACCEPTED, LEG)
    text = await me.rejection(msg_type, "11=x#|66=M", "35=9 39=0")
    assert text == "UNKNOWN_ID: ListID (66) is M, which conflicts with OrigClOrdID (41)"
    await me.ask(msg_type, "66=L#", done, *([CANCELED] if msg_type == "F" else []))


async def replace(me, cases):
    await change(me, cases, "G", REPLACED)
    for tags, original, fields, report in APPLIED:
        if cases.begin(tags):
            await me.ask("D", original, ACCEPTED)
            await me.ask("G", fields, f"{REPLACED} {report}")
    cases.begin("40")
    await me.ask("D", "40=3|44=|99=110", ACCEPTED)
    await me.ask("G", "40=4|99=110|44=111", "35=9 58=BAD_ORDER_TYPE")
    for tag in ("47", "528"):
        if cases.begin(tag):
            await me.ask("D", f"{tag}=A", ACCEPTED)
            assert f"({tag})" in await me.rejection("G", f"11=x#|{tag}=P", "35=9 39=0")
            await me.ask("G", f"{tag}=A", REPLACED)


async def status(me, cases):
    cases.begin("11 43 122")
    await me.ask("D", "", ACCEPTED)
    await me.ask("H", "", "11=a# 39=0")
    await me.ask("H", "11=other", "11=other 39=8")
    await me.ask("H", OLD, "58=TOO_LATE")
    if cases.begin("790"):
        await me.ask("D", "", ACCEPTED)
        await me.ask("H", "790=R1", "11=a# 39=0 790=R1")


async def cancel_list(me, cases):
    cases.begin("66 128 43 122")
    await me.ask("E", "", ACCEPTED, LEG)
    await me.ask("K", "66=other", "35=j 380=1 379=other")
    assert await me.rejection("K", "128=BROKER") == "DeliverToCompID (128) is BROKER"
    await me.ask("K", OLD, "35=9 58=TOO_LATE")
    await me.ask("K", "128=QUORATE", CANCELED, CANCELED)
    cases.begin("97 60")
    await me.ask("E", f"66=L{me.case - 1}", ACCEPTED, LEG)
    await me.ask("K", f"97=Y|66=L{me.case - 1}|{LATER}", "35=9 58=DUPLICATE_ORDER")
    await me.ask("K", f"{POSS_DUP}|66=L{me.case - 1}|{LATER}", CANCELED, CANCELED)


async def mass_cancel(me, cases):
    one = "35=r 11=m# 533=1", f"{CANCELED} 11=a#"
    for right, wrong, text in cases.compared():
        await me.ask("D", "", ACCEPTED)
        assert text in await me.rejection("q", f"55=OAK|{wrong}", "35=r 531=0")
        await me.ask("q", f"55=OAK|{right}", *one)
    cases.begin("11 530 1 55 54 43 122")
    await me.ask("D", "", ACCEPTED)
    for other in ("1=A2", "530=1|55=ELM", "54=2", f"530=1|48={ELM_ISIN}|22=4"):
        await me.ask("q", other, "35=r 533=0")
    text = await me.rejection("q", "530=3", "35=r 531=0")
    assert text == "NOT_OFFERED: MassCancelRequestType (530) is 3, but must be 1 or 7"
    await me.ask("q", OLD, "35=r 531=0 58=TOO_LATE")
    await me.ask("q", "530=1|1=A1|55=OAK|54=1", *one)
    cases.begin("97 60")
    await me.ask("q", "", "35=r 533=0")
    await me.ask("D", "", ACCEPTED)
    await me.ask("q", f"97=Y|{LATER}", "35=r 531=0 58=DUPLICATE_ORDER")
    await me.ask("q", f"{POSS_DUP}|{LATER}", *one)


async def mass_status(me, cases):
    await me.ask("D", "11=only", ACCEPTED)
    one = "11=only 584=Q# 911=1", "35=4"
    cases.begin("584 585 1 55 54 43 122 48 22 461")
    for other in ("1=A2", "585=1|55=ELM", "54=2", f"585=1|48={ELM_ISIN}|22=4"):
        await me.ask("AF", other, "584=Q# 911=0")
    await me.ask("AF", "585=1", "58=UNKNOWN_INSTRUMENT")
    assert await me.rejection("AF", "461=OC") == "UNKNOWN_INSTRUMENT: CFICode (461) is OC"
    await me.ask("AF", OLD, "58=TOO_LATE")
    await me.ask("AF", f"585=1|1=A1|54=1|48={ISIN}|22=4|461=ES", *one)


SCENARIOS = {
    b"D": new_order, b"E": new_list, b"F": change, b"G": replace, b"H": status, b"K": cancel_list,
    b"q": mass_cancel, b"AF": mass_status,
}  # fmt: skip


@pytest.mark.parametrize(("version", "msg_type"), EVERY_REQUEST)
def test_every_honored_field_has_its_effect(version, msg_type):
    async def scenario(me):
        cases = Cases(me, version, msg_type)
        await SCENARIOS[msg_type](me, cases)
        assert set(tags_with(Use.HONORED, version, msg_type)) - cases.covered == set()

    play_requests(scenario, version)
