"""FIX reports a dividend and a delisting with the prices of the manual's rules."""

from oms.messages.enums import SessionOption
from tests.unit.gateways import served_venue
from tests.unit.gateways.fix.test_fix_copies import by_ouch, told
from tests.unit.gateways.fix.test_fix_fixt import log_on
from tests.unit.gateways.fix.test_fix_lists import TIME, VERSIONS, Trader
from tests.unit.gateways.fix.test_fix_orders import check
from tests.unit.gateways.fix.test_fix_security_ids import resent_at_another_gateway
from tests.unit.gateways.fix_agreement import agree
from tests.unit.gateways.fix_line import FIX
from tests.unit.gateways.test_order_changes import delist, pay_dividend

ORDER = f"21=1|55=OAK|38=100|{TIME}"


@VERSIONS
def test_fix_reports_and_resends_the_new_prices(version):
    async def scenario(served):
        me = await Trader.log_on(served, version)
        me.send(
            f"35=D|11=buy|54=1|40=2|44=99|{ORDER}",
            f"35=D|11=stop|54=2|40=4|44=97.4|99=97.5|{ORDER}",
            f"35=D|11=cheap|54=2|40=3|99=0.4|{ORDER}",
            f"35=D|11=sell|54=2|40=2|44=102|{ORDER}",
        )
        await me.expect(*["150=0"] * 4)
        by_ouch(served, {"side": 2, "order_qty": 30})
        await me.expect("11=buy 32=30")
        pay_dividend(served.venue)
        await me.expect(
            "11=cheap 150=4 58=DIVIDEND",
            "11=buy 150=D 378=0 39=1 44=98.51 38=100 14=30 151=70 6=99 58=DIVIDEND",
            "11=stop 150=D 378=0 39=0 44=96.91 99=97.01 151=100 58=DIVIDEND",
        )
        delist(served.venue)
        await me.expect(
            "11=buy 150=4 39=4 44=98.51 14=30 151=0 58=DELISTED",
            "11=sell 150=4 44=102 58=DELISTED",
            "11=stop 150=4 44=96.91 99=97.01 58=DELISTED",
        )
        first = [told(one) for one in me.line.of_type(b"8")]
        assert await resent_at_another_gateway(served, me) == first

    served_venue.play(scenario, FIX)


@VERSIONS
def test_a_drop_copy_has_the_new_price_of_an_ouch_order(version):
    async def scenario(served):
        agree(served.venue, options=int(SessionOption.READS_COPIES))
        reader = await log_on(served, "u1", version)
        by_ouch(served, {"side": 1})
        await served.until(lambda: bool(reader.line.of_type(b"8")))
        pay_dividend(served.venue)
        delist(served.venue)
        await served.until(lambda: len(reader.line.of_type(b"8")) == 3)
        _, restated, canceled = reader.line.of_type(b"8")
        check(restated, "150=D 378=0 40=2 44=98.51 151=10 58=DIVIDEND")
        check(canceled, "150=4 151=0 58=DELISTED")

    served_venue.play(scenario, FIX)
