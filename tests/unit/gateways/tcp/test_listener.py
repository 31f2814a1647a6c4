"""The TCP side of a gateway over real sockets on loopback: bounds, faults, slow clients."""

import asyncio
import os
import resource
import socket

import pytest

from oms import bounds
from oms.gateways.binary.session import Session
from oms.gateways.tcp import listener
from oms.gateways.tcp.actions import Action
from oms.gateways.tcp.connection import LAST_READ_WITHIN_NS
from oms.wire import soupbin
from tests.support.disconnects import assert_is_disconnected
from tests.support.link_venue import SESSION
from tests.unit.gateways.lines import OUCH, Line, OuchLine
from tests.unit.gateways.served_venue import Scenario, ServedVenue
from tests.unit.gateways.served_venue import play as play_in


def sequenced(line: Line) -> list[bytes]:
    """The packets of the stream."""
    assert isinstance(line, OuchLine)
    return [frame for frame in line.frames if frame[0] == soupbin.SEQUENCED]


def play(scenario: Scenario) -> None:
    """The TCP side is the same for every protocol; these speak OUCH."""
    play_in(scenario, OUCH)


def test_reconnecting_client_gets_the_rest_byte_for_byte() -> None:
    """The recovery protocol of SoupBinTCP: next number, exact replay, live, no seam."""

    async def scenario(served: ServedVenue) -> None:
        first = await served.logged_in()
        for number in range(1, 100):
            first.enter(number)
        await served.until(lambda: len(first.reports) == 100)
        second = await served.logged_in(sequence=41)
        second.enter(100)
        await served.until(lambda: len(second.reports) == 61)
        assert sequenced(second)[:60] == sequenced(first)[40:]
        assert first.is_over
        assert "taken over" in served.log.getvalue()

    play(scenario)


def test_malformed_input_closes_only_its_own_connection() -> None:
    """Whatever a client sends, the others go on."""

    async def scenario(served: ServedVenue) -> None:
        good = await served.logged_in(user="u2")
        bad = await served.logged_in()
        bad.writer.write(b"\x00\x00")
        await served.until(lambda: bad.is_over)
        assert "malformed input" in served.log.getvalue()
        good.enter(1)
        await served.until(lambda: len(good.reports) == 2)

    play(scenario)


def test_disconnected_client_is_logged_out() -> None:
    """The log gets a logout when a connection ends: cancel-on-disconnect needs it."""

    async def scenario(served: ServedVenue) -> None:
        client = await served.logged_in()
        client.writer.close()
        await served.until(
            lambda: (
                not any(
                    s.is_logged_in
                    for s in served.venue.engine.directory().sessions
                    if s.session_id == SESSION
                )
            )
        )

    play(scenario)


def test_connections_are_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    """At the bound they stay, one past it is closed at once, and room is found again."""
    monkeypatch.setattr(bounds, "CONNECTIONS_MAX", 2)

    async def scenario(served: ServedVenue) -> None:
        first = await served.logged_in()
        second = await served.logged_in(user="u2")
        third = await served.connect()
        await served.until(lambda: third.is_over)
        assert not first.is_over
        assert not second.is_over
        assert "connection_refused" in served.log.getvalue()
        assert served.listener.limit.refused_count == 1
        first.writer.close()
        await served.until(lambda: len(served.listener.connections) == 1)
        await served.logged_in()

    play(scenario)


def test_client_that_does_not_read_is_closed(monkeypatch: pytest.MonkeyPatch) -> None:
    """Its unsent bytes are bounded; its stream waits in the log for when it comes back."""
    monkeypatch.setattr(bounds, "SEND_BUFFER_BYTES_MAX", 1 << 16)

    async def scenario(served: ServedVenue) -> None:
        client = await served.logged_in()
        served.lines.remove(client)  # nobody reads it any more
        connection = served.listener.connections[0]
        for _ in range(200):
            connection._send(bytes(1 << 16))
            served.venue.link.output.flush()
            await asyncio.sleep(0)
            if "does not read" in served.log.getvalue():
                break
        assert "does not read" in served.log.getvalue()
        client.writer.close()

    play(scenario)


def test_who_does_not_read_the_last_packets_loses_its_place() -> None:
    """Closed with output that it never takes."""

    async def scenario(served: ServedVenue) -> None:
        client = await served.logged_in()
        served.lines.remove(client)  # nobody reads it any more
        (connection,) = served.listener.connections
        for _ in range(120):
            connection._send(bytes(1 << 16))
        await asyncio.sleep(0)
        connection.stop()
        await asyncio.sleep(0.2)
        assert served.listener.connections == (connection,)
        served.venue.clock.now_ns += LAST_READ_WITHIN_NS
        await served.until(lambda: not served.listener.connections)
        client.writer.close()

    play(scenario)


def test_socket_is_not_read_while_the_leader_takes_nothing() -> None:
    """Backpressure reaches the client's TCP window; nothing is dropped."""

    async def scenario(served: ServedVenue) -> None:
        client = await served.logged_in()
        served.venue.is_full = True
        client.enter(1)
        await served.until(lambda: served.venue.link.is_blocked)
        client.enter(2)
        await asyncio.sleep(0.02)
        served.venue.is_full = False
        served.venue.pass_time(0.1)
        await served.until(lambda: len(client.reports) == 3)

    play(scenario)


def test_no_more_files_costs_connections_and_not_the_gateway() -> None:
    """At the system's limit new connections are closed, until there is room again."""

    async def scenario(served: ServedVenue) -> None:
        good = await served.logged_in()
        comers = [socket.socket() for _ in range(20)]
        limits = resource.getrlimit(resource.RLIMIT_NOFILE)
        spare = os.dup(0)  # the lowest free number: as many as are below may be opened
        os.close(spare)
        resource.setrlimit(resource.RLIMIT_NOFILE, (spare + 3, limits[1]))
        try:
            for comer in comers:
                comer.connect(("127.0.0.1", served.listener.port))
            good.enter(1)
            await served.until(lambda: len(good.reports) == 2)
            assert len(served.listener.connections) < len(comers)
        finally:
            resource.setrlimit(resource.RLIMIT_NOFILE, limits)
        for comer in comers:
            comer.close()
        await served.logged_in(user="u2")

    play(scenario)


@pytest.mark.parametrize(
    "place", ["receive", "password_checked", "logged_in", "replayed", "deliver_run", "tick"]
)
def test_fault_of_ours_closes_one_connection_and_is_logged(
    place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Wherever it happens, an uncaught exception does not reach the other connections."""

    def fail(session: Session, *_: object, **__: object) -> list[Action]:
        return real(session, *_, **__) if session.user == "u2" else [1 // 0]

    real = getattr(Session, place)

    async def scenario(served: ServedVenue) -> None:
        good = await served.logged_in(user="u2")
        monkeypatch.setattr(Session, place, fail)
        bad = await served.connect()
        bad.login()
        bad.enter(1)
        good.enter(1)
        await served.until(lambda: bad.is_over)
        assert "ZeroDivisionError" in served.log.getvalue()
        good.enter(2)
        await served.until(lambda: len(good.reports) == 3)
        await asyncio.sleep(2 * listener.TICK_S)
        served.venue.clock.now_ns += 1_000_000_000  # the timer goes on: a heartbeat is due
        beats = len(good.frames)
        await served.until(lambda: len(good.frames) > beats)

    play(scenario)


def test_tick_is_often_enough_for_the_heartbeat() -> None:
    """0.9 s of silence plus one tick stays within a second."""
    assert listener.TICK_S <= 0.1


def test_client_that_leaves_before_its_login_is_decided_is_noticed() -> None:
    """Its login is pushed no more: it would end the connection that it has made elsewhere."""

    async def scenario(served: ServedVenue) -> None:
        served.venue.leader = None
        served.venue.term += 1
        served.venue.statuses()
        client = await served.connect()
        client.login()
        await served.until(lambda: bool(served.venue.link._courier._logins))
        client.writer.transport.abort()
        await served.until(lambda: not served.listener.connections)
        assert not served.venue.link._courier._logins

    play(scenario)


@pytest.mark.parametrize("turns", range(4))
def test_no_connection_outlives_the_gateway(turns):
    """A connection is closed however shortly before the stop it was opened."""

    async def scenario(served):
        with socket.create_connection(("127.0.0.1", served.listener.port)) as client:
            for _ in range(turns):
                await asyncio.sleep(0)
            await served.listener.close()
            await assert_is_disconnected(client)

    play(scenario)
