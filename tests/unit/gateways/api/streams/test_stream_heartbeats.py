"""The interval of a stream's heartbeats, in virtual time (docs/protocols/http.md)."""

import json
from contextlib import closing
from unittest.mock import Mock

import pytest

from oms.gateways.api.streams.stream import Stream
from oms.gateways.api.streams.turns import Pacing
from tests.readers.bot_gateway import SkippingLoop


def test_an_idle_stream_has_a_heartbeat_every_second():
    async def open_stream():
        return Stream(Mock(), Mock(), Pacing(), Mock())

    with closing(SkippingLoop()) as loop:
        messages, start_s = loop.run_until_complete(open_stream()).messages(), loop.time()
        for second in range(1, 5):
            assert json.loads(loop.run_until_complete(anext(messages)))["type"] == "heartbeat"
            assert loop.time() - start_s == pytest.approx(second)
