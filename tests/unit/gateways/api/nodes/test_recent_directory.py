"""Concurrent readers of the venue's settings share one query of a node."""

import asyncio
from unittest import mock

import pytest

from tests.unit.gateways.served_api import play


@pytest.mark.parametrize("is_first_canceled", [False, True])
def test_concurrent_readers_share_a_query_but_not_its_cancellation(is_first_canceled):
    async def scenario(api):
        venue = api.server._service.venue
        with mock.patch.object(venue.questions, "ask", wraps=venue.questions.ask) as ask:
            readers = [asyncio.create_task(venue.recent_directory.read()) for _ in range(20)]
            await asyncio.sleep(0)
            if is_first_canceled:
                readers.pop(0).cancel()
            found = await asyncio.gather(*readers)
        assert {one.version for one in found} == {api.venue.engine.directory().version}
        assert is_first_canceled or ask.call_count == 1

    play(scenario)
