"""The control socket between a gateway and the control process, with controls that only wait."""

import asyncio
import threading
from functools import partial

import pytest

from oms.admin.samples import demo_config
from oms.datadir import control_on_demand
from oms.gateways.api.schema.problems import Refusal
from oms.gateways.testvenue.control_client import STARTS_MAX, ControlClient
from oms.local.companions import control
from oms.local.testvenue.control_server import ControlServer
from oms.local.venue import LocalVenue
from oms.runtime.process_log import Log
from oms.testvenue.control_socket import GREETING
from oms.testvenue.controls import SOCKET, Reply, Request

RESET = Request(control="reset", begin_within_ms=60_000)


class HeldControls:
    """Each control waits for `release`."""

    def __init__(self):
        self.begun, self.release, self.requests = threading.Event(), threading.Event(), []

    def carry_out(self, request):
        self.requests.append(request)
        self.begun.set()
        assert self.release.wait(60)
        return Reply()


def ask(folder, request, start=lambda: 1):
    return asyncio.ensure_future(ControlClient(folder / SOCKET, start).ask(request, 60))


def test_a_control_that_waits_too_long_is_never_carried_out(tmp_path):
    controls = HeldControls()

    async def scenario():
        async with ControlServer(controls, demo={}).listening(tmp_path):
            first = ask(tmp_path, RESET)
            await asyncio.to_thread(controls.begun.wait)
            late = await ask(tmp_path, Request(control="kill", begin_within_ms=1))
            assert late.code == "UNAVAILABLE"
            controls.release.set()
            assert (await first).code == ""

    asyncio.run(scenario())
    assert controls.requests == [RESET]


def test_a_closing_server_finishes_the_control_that_has_begun(tmp_path):
    controls = HeldControls()

    async def scenario():
        async with ControlServer(controls, demo={}).listening(tmp_path):
            first = ask(tmp_path, RESET)
            await asyncio.to_thread(controls.begun.wait)
            asyncio.get_running_loop().call_soon(controls.release.set)
        assert (await first).code == ""

    asyncio.run(scenario())
    assert not (tmp_path / SOCKET).exists()


def test_a_request_is_sent_once_and_only_after_the_greeting(tmp_path):
    """The first connection ends before the greeting, and the second one after the request."""
    received = []

    async def serve(reader, writer):
        if received:
            writer.write(GREETING)
            received.append(await reader.readline())
        else:
            received.append(b"")
        writer.close()

    async def scenario():
        async with await asyncio.start_unix_server(serve, tmp_path / SOCKET):
            await ask(tmp_path, RESET)

    with pytest.raises(Refusal) as refused:
        asyncio.run(scenario())
    assert refused.value.code == "OUTCOME_UNKNOWN"
    assert [b"reset" in line for line in received] == [False, True]


def test_a_process_that_keeps_exiting_is_given_up(tmp_path):
    pids = iter(range(100))

    async def scenario():
        await ask(tmp_path, RESET, partial(next, pids))

    with pytest.raises(Refusal) as refused:
        asyncio.run(scenario())
    assert refused.value.code == "UNAVAILABLE"
    assert next(pids) == STARTS_MAX + 1


def test_the_process_leaves_a_service_to_systemd_and_exits_when_idle(tmp_path, monkeypatch):
    (tmp_path / "run").mkdir()
    monkeypatch.setattr(control, "is_service", lambda _data: True)

    async def scenario(log):
        serving = asyncio.create_task(control.serve(tmp_path, Log("control", log)))
        for name in ("kill", "restart"):
            request = Request(control=name, user="ROOT", process="n1", begin_within_ms=60_000)
            reply = await ask(tmp_path / "run", request)
            assert (reply.code, "systemd" in reply.detail) == ("NOT_OFFERED", True)
        monkeypatch.setattr(control, "IDLE_S", 0.0)
        await serving

    with (tmp_path / "log").open("w") as log:
        asyncio.run(scenario(log))
    assert '"control":"restart","user":"ROOT"' in (tmp_path / "log").read_text()
    assert not (tmp_path / "run" / SOCKET).exists()


def test_only_a_test_venue_with_the_owners_key_offers_controls(tmp_path):
    config = demo_config(1)
    plain = LocalVenue.format(tmp_path / "plain", config).folder
    assert not control_on_demand.is_offered(plain.path)
    for_tests = LocalVenue.format(tmp_path / "test", config, is_test=True).folder
    assert control_on_demand.is_offered(for_tests.path)
    (for_tests.keys / "admin.secret").unlink()  # This is how one of several hosts looks.
    assert not control_on_demand.is_offered(for_tests.path)
