"""Linked orders over HTTP: entering, reading and canceling them, and the errors that name a leg."""

from tests.unit.gateways.served_api import ServedApi, order, play


def bracket(name: str = "in", **changes: object) -> dict:
    """A resting buy of 10 OAK at 99, with a take-profit at 102 and a stop-loss at 97."""
    stop = order(f"{name}-sl", side="SELL", ord_type="STOP", stop_price="97")
    del stop["price"]
    legs = [order(f"{name}-tp", side="SELL", price="102"), stop]
    return {"entry": order(name), "legs": legs} | changes


def test_a_bracket_is_entered_read_and_canceled() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        made = await api.call("POST", "/v1/links", bracket())
        assert made.status == 201, made
        path = f"/v1/links/{made.body['link_id']}"
        assert (await api.call("POST", "/v1/links", bracket())).body == made.body
        assert (await api.call("GET", path)).body == made.body
        assert (await api.call("DELETE", path)).body["is_open"] is False

    play(scenario)
