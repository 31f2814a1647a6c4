"""No response of the REST API is older than it claims, or older than an earlier response."""

import asyncio
import io

import pytest

from oms.gateways.api.nodes import questions
from oms.gateways.api.schema.problems import Refusal
from oms.messages import link
from oms.messages.admin_commands import AddParticipant
from oms.messages.commands import Login
from oms.messages.views import AccountView, BookView
from tests.unit.gateways.served_api import ApiVenue, make_service, open_http, order, play

PATHS = ["/v1/accounts/A1", "/v1/instruments/OAK/book"]


@pytest.fixture(autouse=True)
def short_time_limit(monkeypatch):
    monkeypatch.setattr(questions, "NODE_ANSWERS_S", 0.2)
    monkeypatch.setitem(questions.Questions.ask.__kwdefaults__, "within_s", 0.2)


class ReplayingNodes:
    """Nodes that have restarted repeat their earlier responses, whatever their statuses said."""

    def __init__(self, venue):
        self.are_replaying, self._earlier, self._answer = False, {}, venue._answer
        venue._answer = self.answer

    def answer(self, node_id, request):
        if self.are_replaying and type(request) in self._earlier:
            return self._earlier[type(request)]
        response = self._answer(node_id, request)
        if isinstance(request, link.Read):
            self._earlier[type(request)] = response
        return response


@pytest.mark.parametrize("path", PATHS)
def test_a_read_fails_while_the_nodes_replay_their_logs(path):
    async def scenario(api):
        nodes = ReplayingNodes(api.venue)
        await api.log_in()
        before = (await api.call("GET", path)).body
        entered = await api.call("POST", "/v1/orders", order("one"))
        query = f"{path}?min_seq={entered.headers['quorate-seq']}"
        nodes.are_replaying = True
        assert [(await api.call("GET", one)).status for one in (path, query)] == [503, 503]
        nodes.are_replaying = False
        after = (await api.call("GET", query)).body
        assert int(after.pop("seq")) == api.venue.engine.event_seq > int(before.pop("seq"))
        assert after != before

    play(scenario)


def test_a_response_waits_until_the_gateway_has_its_events():
    """Otherwise, the next list of orders could lack an order that the book has already shown."""

    async def scenario(api):
        venue, served = api.venue, api.server._service.venue
        trader = venue.log_in()
        venue.apply([venue.order(trader, 1)], lost=True)
        book, seq = await served.questions.ask(link.GetBook(1, 5), BookView)
        assert [level.qty for level in book.bids] == [10]
        assert served.seq == seq == venue.engine.event_seq

    play(scenario)


def test_a_link_does_not_go_back_behind_a_node_that_was_ahead_of_it():
    venue, returned = ApiVenue(), []
    venue.start()
    trader, nodes = venue.log_in(), ReplayingNodes(venue)

    def read(request, answer):
        def use(_found, event_seq):
            returned.append(event_seq)
            return True

        venue.link.read_state(request, answer, use, venue.link.events.event_seq)
        venue.run()

    read(link.GetAccount(1), AccountView)
    venue.apply([venue.order(trader, 1)], lost=True)
    read(link.GetBook(1, 1), BookView)
    nodes.are_replaying = True
    read(link.GetAccount(1), AccountView)
    assert returned == [venue.link.events.event_seq, venue.engine.event_seq]
    nodes.are_replaying = False
    venue.pass_time(0.1)
    assert returned[2:] == [venue.engine.event_seq]


def test_the_directory_of_a_replaying_node_is_not_taken_for_a_change():
    venue = ApiVenue()
    nodes = ReplayingNodes(venue)
    venue.start()
    nodes.are_replaying = True
    number = len(venue.engine.directory().participants) + 1
    venue.apply([Login(1, 4711, 1), AddParticipant(1, 1, 1, 1 << 62, number, b"SOUTH")])
    venue.run()
    assert not venue.link.events.has_delivered(venue.engine.event_seq)
    nodes.are_replaying = False
    venue.pass_time(0.1)
    assert venue.link.events.directory.views.participants[-1].name == "SOUTH"


def test_a_gateway_that_starts_without_a_leader_serves_no_read():
    """Its nodes may still be at their last snapshots."""

    async def scenario():
        venue = ApiVenue()
        open_http(venue)
        venue.leader = None
        venue.start()
        service = make_service(venue, io.StringIO())
        with pytest.raises(Refusal, match="has not caught up with a leader"):
            await service.venue.accounts.read(1, 0)
        venue.elect("n2")
        reading = asyncio.ensure_future(service.venue.accounts.read(1, 0))
        await asyncio.sleep(0)
        venue.run()
        assert int((await reading).seq) == venue.engine.event_seq

    asyncio.run(scenario())
