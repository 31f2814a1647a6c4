"""docs/client.md on a market in memory and on a real venue: the same events but for their times."""

import asyncio
import sys

import pytest

from oms.admin.samples import GUEST
from oms.client import Client
from tests.support.lab_program import told
from tests.support.shared_venue import lab_of
from tests.unit.lab.test_client_page import BLOCKS

pytestmark = [pytest.mark.integration, pytest.mark.timeout(120)]


SYMBOL = "PAGE"  # in the place of ALDER: its market data begin here, as the page has them


def events_after(maker, connect, names):
    """All of GUEST's events when the page's examples are over."""
    maker.enter(SYMBOL, "SELL", 100, "108.00").outcome(timeout=60)
    for number, block in enumerate(BLOCKS, start=1):
        text = block.replace("ALDER", SYMBOL)
        exec(compile(text, f"client.md, block {number}", "exec"), names)
    with maker, connect(GUEST, from_seq=1) as guest:
        guest.settle()
        return [told(event) for event in guest.events(timeout=0) if event.seq]


def test_the_examples_lead_to_the_same_events(
    venue, venue_client, venue_logins, venue_admin, monkeypatch, tmp_path
):
    venue_admin("instrument", "add", SYMBOL, "--reference-price", "108.05")
    venue_admin("shares", "M1", SYMBOL, 1_000)
    market = lab_of(venue, tmp_path)
    if "pandas" not in sys.modules:
        monkeypatch.setitem(sys.modules, "pandas", type("FewPandas", (), {"DataFrame": list}))
    names = {
        "addresses": venue.gateway_addresses, "password": venue_logins[GUEST],
        "nodes": venue.nodes, "keys": venue.keys,
    }  # fmt: skip
    real = events_after(venue_client("MAKE1"), venue_client, names)
    monkeypatch.setitem(Client.connect.__func__.__kwdefaults__, "outside", market)
    monkeypatch.setattr(asyncio, "run", market.run_async)
    monkeypatch.setattr(
        "oms.client.FeedReader", lambda _nodes, _keys, *what, **how: market.feed(*what, **how)
    )
    names = {"addresses": "127.0.0.1:1", "password": "ANY", "nodes": [], "keys": ""}
    assert events_after(market.client("MAKE1"), market.client, names) == real
    assert len(real) > 10
