"""The parties and order attributes of MiFID II are stored with an order, and reported as sent."""

import pytest

from oms.gateways.fix.parties import check_parties
from oms.messages.party_fields import PARTY_TAGS, read_parties
from oms.messages.rule_versions import RULES_MIFID_FIELDS
from tests.unit.gateways.fix.test_fix_copies import told
from tests.unit.gateways.fix.test_fix_lists import TIME, Trader, order_list
from tests.unit.gateways.fix.test_fix_security_ids import resent_at_another_gateway
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.served_venue import play

BOTH_VERSIONS = pytest.mark.parametrize("version", [b"FIX.4.4", b"FIXT.1.1"])
ORDER = f"21=1|55=OAK|54=1|38=100|40=2|44=99|{TIME}"
SHORT = "453=1|448=1001|447=P|452=3"
# A client with a legal entity identifier, a decision maker, an algorithm and two attributes.
COMPLETE = (
    "453=3|448=529900T8BM49AURSDO55|447=N|452=3|2376=23|448=4294967295|447=P|452=122|2376=24"
    "|448=4294967294|447=P|452=12|2376=22|2593=2|2594=2|2595=Y|2594=4|2595=Y|1724=5"
)


def last_parties(me: Trader) -> str:
    *_, report = (fields for fields in me.line.fields if (b"35", b"8") in fields)
    fields = (field for field in report if field[0] in PARTY_TAGS)
    return "|".join(f"{tag.decode()}={value.decode()}" for tag, value in fields)


@BOTH_VERSIONS
@pytest.mark.parametrize("sent", [SHORT, COMPLETE, "1724=5"])
def test_every_report_repeats_them_until_a_replace_has_others(version: bytes, sent: str) -> None:
    async def scenario(served) -> None:
        me = await Trader.log_on(served, version)
        for request, response, expected in (
            *((f"35=D|11=a{n}|{sent}|{ORDER}", "150=0", sent) for n in range(3)),
            (f"35=G|11=b|41=a0|{ORDER}", "150=5", sent),
            (f"35=G|11=c|41=b|{ORDER}|{COMPLETE}", "150=5", COMPLETE),
            ("35=H|11=c|55=OAK|54=1", "150=I", COMPLETE),
            (f"35=G|11=d|41=c|{ORDER}|{sent}", "150=5", sent),
            (f"35=F|11=e|41=d|55=OAK|54=1|{TIME}|{SHORT}|2376=24", "150=4", sent),
        ):
            me.send(request)
            await me.expect(response)
            assert last_parties(me) == expected
        first = [told(one) for one in me.line.of_type(b"8")]
        assert await resent_at_another_gateway(served, me) == first

    play(scenario, FIX)


@BOTH_VERSIONS
def test_a_linked_order_has_its_own_and_keeps_its_list_id(version: bytes) -> None:
    async def scenario(served) -> None:
        me = await Trader.log_on(served, version)
        entry, leg = "54=1|38=100|40=2|44=98", "54=2|38=100|40=2|44=101"
        me.send(order_list(entry, f"{leg}|{COMPLETE}"))
        first, _ = await me.expect("11=a1 150=0 66=L", "11=a2 150=0 66=L")
        assert (first.keys() & PARTY_TAGS, last_parties(me)) == (set(), COMPLETE)
        me.send(f"35=G|11=c|41=a2|21=1|55=OAK|{leg}|{TIME}|1724=5")
        await me.expect("11=c 150=5 66=L")
        assert last_parties(me) == "1724=5"

    play(scenario, FIX)


@pytest.mark.parametrize("attribute", ["6", "8", "9"])
def test_an_attribute_that_requests_a_service_is_rejected(attribute: str) -> None:
    async def scenario(served) -> None:
        me = await Trader.log_on(served, b"FIXT.1.1")
        me.send(f"35=D|11=a|{ORDER}|2593=1|2594={attribute}|2595=Y")
        await me.expect("35=3 371=2594 373=5")

    play(scenario, FIX)


@pytest.mark.parametrize("field", ["447=P", "447=N", "452=122", "2376=22", "2593=0", "1724=5"])
def test_they_require_the_rule_version_that_every_gateway_can_report(field: str) -> None:
    text = b"453=1\x01448=ANN\x01" + field.encode()
    assert check_parties(text, RULES_MIFID_FIELDS) is None
    assert check_parties(text, RULES_MIFID_FIELDS - 1).tag == field.partition("=")[0].encode()


def test_the_short_form_in_the_log_never_changes() -> None:
    stored = b"66=L\x01" + b"\x01".join(bytes((mark,)) + b"=v" for mark in range(0x10, 0x1C))
    tags = b"453 448 447 452 2376 802 523 803 2593 2594 2595 1724".split()
    assert read_parties(stored) == [(tag, b"=v") for tag in tags]
