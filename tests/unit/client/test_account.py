"""The client reads cash and positions, which are compared with the sums of its trades."""

import asyncio
from decimal import Decimal

import pytest

from oms.client import Account, AccountUnavailable, ClientError
from oms.gateways.tcp.actions import ReadAccount
from oms.lab.wire import Wire
from oms.messages.enums import Entitlement
from oms.wire.open_orders import packet
from tests.support.ouch_desk import RawClient, quoted_market
from tests.unit.client.session_rig import Rig
from tests.unit.gateways.binary.ouch_session import checked, close_of, directory, logged_in, login


def test_it_follows_fills_holds_a_bust_a_split_and_a_new_day():
    market = quoted_market()
    client = market.client("A")
    first, _ = (client.enter("AA", "BUY", qty, None) for qty in (100, 10))
    client.enter("AA", "BUY", 10, "9.01")
    assert client.account() == Account(
        "A", Decimal(98_889), Decimal("98798.90"), {"AA": 1_110, "BB": 1_000},
        {"USD": 98_889, "EUR": 0},
    )  # fmt: skip
    market.admin("bust", *first.fills)
    for words in ("phase AA HALTED", "split AA 2:1", "day end", "day start"):
        market.admin(*words.split())
    account = client.account()
    assert (account.cash, account.available_cash) == (99_899, 99_899)
    assert account.positions == {"AA": 2_020, "BB": 1_000}


def test_concurrent_requests_get_their_own_accounts():
    market = quoted_market()

    async def main():
        async with await market.async_client("A") as client:
            client.enter("AA", "SELL", 10, None, firm="D")
            calls = map(client.account, ("D", "B", "", "NONE"))
            found = await asyncio.gather(*calls, return_exceptions=True)
            waiting = asyncio.create_task(client.account())
            await asyncio.sleep(0)
        with pytest.raises(ClientError):
            await waiting
        return found

    second, foreign, own, unknown = market.run_async(main())
    assert (second.firm, second.cash, own.firm, own.cash) == ("D", 100_099, "A", 100_000)
    assert type(foreign) is type(unknown) is AccountUnavailable


def test_it_is_requested_again_if_the_response_breaks_off(monkeypatch):
    def break_off(wire, _wanted):
        monkeypatch.undo()
        wire._write_to_client(packet(b"+cash 1 0 USD") + packet(b"+position 5 GONE"))
        wire.voided("the connection was lost")

    client = quoted_market().client("A")
    expected = client.account()
    monkeypatch.setattr(Wire, "_read_account", break_off)
    assert client.account() == expected


def test_a_relay_that_drops_debug_packets_causes_an_error():
    rig = Rig()
    rig.connect()
    request = rig.session.request_account("")
    rig.exchange()
    with pytest.raises(AccountUnavailable, match="a relay may drop Debug packets"):
        request.result()


def test_the_packets_are_those_of_the_page():
    raw = RawClient(quoted_market())
    raw.write(packet(b"+enable extensions") + packet(b"+show account D"))
    assert raw.frames[1:] == [
        b"+extensions enabled", b"+cash 1000000000 0 USD", b"+cash 0 0 EUR", b"+position 1000 AA",
        b"+position 1000 BB", b"+end of account D",
    ]  # fmt: skip


def test_the_gateway_requires_a_login_and_a_permission_and_serves_one_request():
    request = packet(b"+show account")
    session, _ = checked(login(), index=directory(bits=Entitlement.ENTER))
    assert session.receive(request, 0, 0) == []
    session.logged_in(logged_in(0), 0, 0)
    assert session.receive(request, 0, 0) == [packet(b"+account denied")]
    session.use_directory(directory(bits=Entitlement.ENTER | Entitlement.READ))
    assert session.receive(request, 0, 0) == [ReadAccount(1)]
    assert close_of(session.receive(request, 0, 0)).is_fault
