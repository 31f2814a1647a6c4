"""An order's note is kept in the log."""

from oms.messages import kept_terms
from tests.unit.gateways.served_api import ServedApi, order, play


def test_a_note_survives_changes_restarts_and_the_end_of_the_kept_events() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        entry = order("a", time_in_force="GTC", note="x" * 24)
        entered = (await api.call("POST", "/v1/orders", entry)).body
        path = f"/v1/orders/{entered['order_id']}"
        assert entered["note"] == "x" * 24
        assert (await api.call("PATCH", path, {"note": "second"})).body["note"] == "second"
        change = {"price": "98", "client_order_id": "b"}
        assert (await api.call("PATCH", path, change)).body["note"] == "second"
        for is_past_kept in (True, False):
            await api.restart(is_past_kept=is_past_kept)
            assert (await api.call("GET", path)).body["note"] == "second"

    play(scenario)


def test_an_order_of_a_link_has_its_own_note_and_a_long_note_is_rejected() -> None:
    async def scenario(api: ServedApi) -> None:
        await api.log_in()
        entry = order("a", take_profit="105", note="entry")
        link_id = (await api.call("POST", "/v1/orders", entry)).body["link_id"]
        link = (await api.call("GET", f"/v1/links/{link_id}")).body
        assert (link["entry"]["note"], link["legs"][0]["note"]) == ("entry", None)
        assert (await api.call("POST", "/v1/orders", order("b", note="x" * 25))).status == 400

    play(scenario)


def test_a_text_with_a_malformed_note_is_read_without_it() -> None:
    assert kept_terms.read(b"API 0 0 +x", "").note == ""
