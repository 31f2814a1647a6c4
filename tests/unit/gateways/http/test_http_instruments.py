"""What instruments look like: at every gateway the same, however long it runs."""

import itertools

from oms.messages.admin_commands import BustTrade, Grant, SetIsin, SetPhase
from oms.messages.commands import Login
from oms.messages.enums import Phase
from tests.unit.gateways.served_api import ServedApi, order, play

NONCES = itertools.count(5_000)  # each login is another one
PATHS = ("/v1/instruments", "/v1/instruments/OAK", "/v1/instruments/OAK/trades")


class Administrator:
    """Gives commands of its own login."""

    def __init__(self, api: ServedApi) -> None:
        self.venue = api.venue
        self.venue.apply([Login(1, next(NONCES), 1)])
        epoch = self.venue.engine.directory().sessions[0].conn_epoch
        self.signs = ((1, epoch, number, 1 << 62) for number in itertools.count(1))

    def grant(self, rights: int) -> None:
        self.venue.apply([Grant(*next(self.signs), 3, 2, rights)])

    def set_phase(self, phase: Phase, instrument_id: int = 1) -> None:
        self.venue.apply([SetPhase(*next(self.signs), instrument_id, phase)])

    def bust(self, match_id: int) -> None:
        self.venue.apply([BustTrade(*next(self.signs), match_id)])


def test_a_change_of_a_trailing_stop_limit_order_starts_from_its_current_prices() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()

        async def trade(price: str) -> None:
            for side in ("SELL", "BUY"):
                await api.call("POST", "/v1/orders", order(side + price, side=side, price=price))

        async def prices(method: str, body: object = None) -> tuple[str, str]:
            found = (await api.call(method, path, body)).body
            return found["stop_price"], found["price"]

        await trade("100")
        terms = {"ord_type": "TRAILING_STOP_LIMIT", "trail": "2", "stop_price": "98", "price": "97"}
        entered = await api.call("POST", "/v1/orders", order("t", side="SELL", **terms))
        path = f"/v1/orders/{entered.body['order_id']}"
        await trade("103")
        assert await prices("GET") == ("101", "100")
        assert await prices("PATCH", {"time_in_force": "GTC"}) == ("101", "100")
        await api.restart()
        assert await prices("GET") == ("101", "100")
        assert await prices("PATCH", {"price": "100.5"}) == ("101", "100.5")
        await trade("104")
        assert await prices("PATCH", {"stop_price": "103"}) == ("103", "101.5")

    play(scenario)


def test_instruments_are_told_as_they_stand() -> None:
    """Phase, last price, best prices and trades, without those of other days or taken back."""

    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        rights = itertools.count(1)

        async def seen() -> tuple[object, ...]:
            told = [(await api.call("GET", path)).body for path in PATHS]
            Administrator(api).grant(next(rights))  # This change does not concern the instrument.
            assert [(await api.call("GET", path)).body for path in PATHS] == told
            api.venue.reload_directory()
            await api.restart()
            assert [(await api.call("GET", path)).body for path in PATHS] == told
            one = told[1]
            names = ("phase", "last_price", "bid_price", "ask_price")
            return (*(one[name] for name in names), len(told[2]["trades"]))

        async def trade(price: str) -> None:
            for side, qty in (("SELL", "2"), ("BUY", "3")):
                terms = {"side": side, "price": price, "order_qty": qty}
                await api.call("POST", "/v1/orders", order(f"{side}{price}", **terms))

        await trade("99")
        assert await seen() == ("CONTINUOUS", "99", "99", None, 1)
        await api.call("POST", "/v1/orders/cancel", {"account": "A1"})
        await trade("98")
        Administrator(api).bust(2)
        assert await seen() == ("CONTINUOUS", "99", "98", None, 1)
        Administrator(api).set_phase(Phase.HALTED)
        assert await seen() == ("HALTED", "99", "98", None, 1)
        Administrator(api).set_phase(Phase.OPENING_AUCTION)
        assert await seen() == ("OPENING_AUCTION", "99", None, None, 1)
        api.new_day()
        assert (await seen())[1:] == ("99", None, None, 0)

    play(scenario)


def test_an_instrument_shows_its_isin_as_soon_as_it_is_set() -> None:
    async def scenario(api: ServedApi) -> None:
        async def isins() -> list[str | None]:
            listed = (await api.call("GET", "/v1/instruments")).body["instruments"]
            assert (await api.call("GET", "/v1/instruments/OAK")).body == listed[0]
            return [one["isin"] for one in listed]

        await api.log_in()
        assert await isins() == [None, None]
        api.venue.apply([SetIsin(*next(Administrator(api).signs), 1, b"DE0007164600")])
        await api.call("POST", "/v1/orders", order("later"))
        assert await isins() == ["DE0007164600", None]

    play(scenario)
