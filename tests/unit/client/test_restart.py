"""A restarted program counts each fill once, wherever the account falls in its stream."""

from functools import partial
from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest

from oms.gateways.tcp.account_reader import AccountReader
from oms.gateways.tcp.actions import ReadAccount, Replay
from oms.messages.enums import Protocol
from oms.venue.node.serving import queries
from oms.wire.transport.keys import Role
from tests.support.ouch_desk import quoted_market

PAGE = Path(__file__).resolve().parents[3] / "docs" / "client.md"


@pytest.mark.parametrize("from_seq", [0, 1])
def test_the_recipe_of_the_manual_with_fills_throughout_the_start(from_seq):
    section = PAGE.read_text().split("## Recover after a restart")[1]
    recipe = section.split("```python")[1].split("```")[0].replace("ALDER", "AA")
    market = quoted_market(latency_ms=5)
    seller = market.client("C")
    with market.client("A") as earlier:
        earlier.enter("AA", "BUY", 500, "10.00").outcome(1)
    venue = market._venue
    for ms in range(100):
        venue.at(venue.now_ns + ms * 1_000_000, partial(seller.enter, "AA", "SELL", 1, "10.00"))
    client = SimpleNamespace(connect=lambda *_: market.client("A", from_seq=from_seq))
    names = {"Client": client, "addresses": [], "password": ""}
    exec(recipe, names)
    held = market.account("A").positions[0].qty
    assert 1_000 < names["account"].positions["AA"] < names["position"] == held


@pytest.mark.parametrize("included", [0, 1, 5])
@pytest.mark.parametrize("later", [0, 3])
def test_the_gateway_finds_the_last_message_that_a_node_has_included(monkeypatch, included, later):
    market = quoted_market()
    venue, buyer, seller = market._venue, market.client("A"), market.client("C")
    accepted = buyer.enter("AA", "BUY", 500, "10.00").outcome(1)
    monkeypatch.setattr(queries, "RECORDS_MAX", 2)
    questions, results = [], []

    def read_state(request, answer, use, min_seq):
        def decode(body):
            state = msgspec.msgpack.decode(body, type=answer)
            return use(state, state.event_seq)

        questions.append((request, decode, min_seq))

    events = SimpleNamespace(event_seq=venue.events.event_seq, has_directory_at=lambda _: True)
    link = SimpleNamespace(
        events=events, read=lambda *one: questions.append(one), read_state=read_state
    )
    session_id = venue.directory.credentials("A", Protocol.OUCH).session_id
    wanted = ReadAccount(1, Replay(session_id, accepted.seq + 1, venue.directory.trading_date))
    AccountReader(wanted, link, lambda: venue.directory.views, lambda *found: results.append(found))
    fills = included
    while questions:
        for _ in range(fills):
            seller.enter("AA", "SELL", 1, "10.00").outcome(1)
        request, use, _ = questions.pop()
        assert use(msgspec.msgpack.encode(venue.queries.answer(request, Role.GATEWAY)))
        fills = later
    ((account, seq),) = results
    assert (account.positions[0].qty, seq) == (1_000 + included, accepted.seq + included)
