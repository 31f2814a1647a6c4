"""ExecutionReports have the SecurityID (48) and SecurityIDSource (22) of their instrument."""

import dataclasses
import itertools

import pytest

from oms.config.fix import FixSettings
from oms.gateways.fix.listing import Listing
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session
from oms.lab import Market
from oms.messages.admin_commands import SetIsin
from oms.messages.commands import Login
from oms.messages.enums import SessionOption
from oms.messages.isin_index import Isins
from tests.unit.gateways.fix.test_fix_copies import told
from tests.unit.gateways.fix.test_fix_fixt import log_on
from tests.unit.gateways.fix.test_fix_lists import TIME, VERSIONS, Trader
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX, VENUE
from tests.unit.gateways.served_venue import play

ISIN = "US0000000001"
SAP, BAYER = "DE0007164600", "DE000BAY0017"
ORDER = f"21=1|54=1|38=100|{TIME}"


class Gateways:
    """Each new connection reaches a gateway that has the present `security_ids`."""

    def __init__(self, security_ids):
        self.security_ids = security_ids
        self.protocol = dataclasses.replace(FIX, make_session=self._session)

    def _session(self, directory, now_ns):
        shared = Shared(FixSettings(security_ids=self.security_ids))
        return Session(directory, now_ns, comp_id=VENUE, shared=shared)


async def resent_at_another_gateway(served, me):
    me.line.drop()
    again = await Trader.log_on(served, me.line.begin_string, number=me.line.next_number)
    again.send("35=2|7=1|16=0", "35=1|112=end")
    await served.until(lambda: again.line.messages[-1].get(b"112") == b"end")
    return [told(one) for one in again.line.of_type(b"8")]


@VERSIONS
def test_every_report_of_the_instrument_has_its_identifier_also_in_a_resend(version):
    async def scenario(served):
        me = await Trader.log_on(served, version)
        me.send(
            f"35=D|11=plain|55=OAK|40=2|44=99|{ORDER}",
            f"35=D|11=stop|55=OAK|40=3|99=101|{ORDER}",
            f"35=D|11=wrong|55=OAK|40=2|44=99.001|{ORDER}",
            "35=H|11=plain|55=OAK|54=1",
            f"35=F|11=cancel|41=plain|55=OAK|54=1|{TIME}",
            f"35=D|11=other|55=ELM|40=2|44=50|{ORDER}",
        )
        names = ("plain 150=0", "stop 150=0", "wrong 150=8", "plain 17=0", "cancel 150=4")
        *_, other = await me.expect(
            *(f"11={name} 55=OAK 48={ISIN} 22=4" for name in names), "11=other 150=0"
        )
        assert not other.keys() & {b"48", b"22"}
        first = [told(one) for one in me.line.of_type(b"8")]
        assert await resent_at_another_gateway(served, me) == first

    play(scenario, Gateways({"OAK": {"4": ISIN}}).protocol)


@pytest.mark.parametrize(
    ("version", "expected"),
    [(b"FIXT.1.1", "48=M-1 22=M"), (b"FIX.4.4", "48=A-1 22=A"), (b"FIX.4.2", f"48={ISIN} 22=4")],
)
def test_a_drop_copy_has_the_first_identifier_whose_source_exists_in_its_version(version, expected):
    async def scenario(served):
        agree(served.venue, options=int(SessionOption.READS_COPIES))
        reader, trader = await log_on(served, "u1", version), await log_on(served, "u2", b"FIX.4.4")
        trader.line.enter(1)
        await reader.expect(f"11=order-1 115=U2 {expected}")

    play(scenario, Gateways({"OAK": {"M": "M-1", "A": "A-1", "4": ISIN}}).protocol)


@pytest.mark.parametrize("later", [{"OAK": {"1": "000000001"}}, {}])
def test_a_resend_after_the_configuration_has_changed_differs_only_in_the_identifier(later):
    gateways = Gateways({"OAK": {"4": ISIN}})

    async def scenario(served):
        me = await Trader.log_on(served)
        me.line.enter(1)
        [first] = await me.expect(f"48={ISIN} 22=4")
        gateways.security_ids = later
        rest = {tag: value for tag, value in told(first).items() if tag not in {b"48", b"22"}}
        identifier = {b"48": b"000000001", b"22": b"1"} if later else {}
        assert await resent_at_another_gateway(served, me) == [rest | identifier]

    play(scenario, gateways.protocol)


def test_the_identifier_that_an_order_has_sent_is_reported_once_and_outlasts_the_configuration():
    gateways = Gateways({"OAK": {"4": ISIN, "M": "M-1"}})

    async def scenario(served):
        me = await Trader.log_on(served, b"FIXT.1.1")
        me.send(f"35=D|11=a|48=M-1|22=M|40=2|44=99|{ORDER}")
        [first] = await me.expect("150=0 55=OAK 48=M-1 22=M")
        assert [tag for tag, _ in me.line.fields[1]].count(b"48") == 1
        gateways.security_ids = {}
        assert await resent_at_another_gateway(served, me) == [told(first)]

    play(scenario, gateways.protocol)


async def set_isin(served, me, isin):
    """Set the ISIN of OAK, and wait until the gateway has the changed directory."""
    venue = served.venue
    venue.apply([Login(1, venue.log_index, 1)])
    epoch = venue.engine.directory().sessions[0].conn_epoch
    venue.apply([SetIsin(1, epoch, 1, 1 << 62, 1, isin.encode())])
    me.send("35=1|112=set")
    await me.expect("35=0 112=set")


@VERSIONS
def test_the_instruments_own_isin_replaces_the_configured_one_within_a_session(version):
    async def scenario(served):
        me = await Trader.log_on(served, version)
        numbers = itertools.count()

        async def check(*, valid, invalid):
            for _ in range(3):  # The compiled paths take over after the first message of a shape.
                for names, response in (
                    ("55=OAK", f"150=0 48={valid} 22=4"),
                    (f"55=[N/A]|48={valid}|22=4", f"150=0 55=OAK 48={valid} 22=4"),
                    ("55=[N/A]|48=1|22=1", "150=0 55=OAK 48=1 22=1"),
                    (f"55=[N/A]|48={invalid}|22=4", "150=8 103=1"),
                    (f"55=OAK|48={invalid}|22=4", "150=8 103=1"),
                ):
                    me.send(f"35=D|11=o{next(numbers)}|{names}|40=2|44=9|{ORDER}")
                    await me.expect(response)

        await check(valid=ISIN, invalid=SAP)
        await set_isin(served, me, SAP)
        await check(valid=SAP, invalid=ISIN)
        await set_isin(served, me, BAYER)
        await check(valid=BAYER, invalid=SAP)

    play(scenario, Gateways({"OAK": {"4": ISIN, "1": "1"}}).protocol)


def test_only_a_configured_isin_that_contradicts_the_directory_is_a_conflict():
    admin = Market().administrator
    admin.set_instrument("OAK", isin=SAP)
    admin.set_instrument("ELM", isin=BAYER)
    isins = Isins(admin.directory().instruments)

    def conflicts(**listed):
        settings = FixSettings(security_ids={symbol: {"4": one} for symbol, one in listed.items()})
        return list(Listing(settings).with_isins(isins).conflicts())

    assert conflicts(OAK=SAP, ALDER=ISIN) == []
    assert conflicts(OAK=ISIN, ALDER=BAYER) == [
        f"fix.toml lists the ISIN {ISIN} for OAK, but the instrument's ISIN {SAP} applies",
        f"fix.toml lists the ISIN {BAYER} for ALDER, but that ISIN identifies ELM",
    ]
