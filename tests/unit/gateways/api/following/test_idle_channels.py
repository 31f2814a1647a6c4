"""A channel stops making messages after its last subscriber has left, and loses none."""

import asyncio
from types import SimpleNamespace

import pytest

from oms.gateways.api.following import channels
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_event
from oms.messages.link import Records
from tests.support.node_parts import event


class Subscriber(list):
    __hash__ = object.__hash__
    say = list.append

    async def wait_for_room(self):
        pass


@pytest.mark.parametrize("away", [3, 4, 5, 20])
def test_a_subscriber_resumes_after_any_number_of_events(monkeypatch, away):
    monkeypatch.setattr(channels, "RECENT_MAX", 4)
    records, made, received = [], [], Subscriber()

    def hear(data, offset, *, is_sent):
        made.append(is_sent)
        return unpack_event(data, offset).topic_seq if is_sent else None

    async def ask(_topic, first):
        return Records(b"".join(records[first - 1 :]), 0, 0, is_end=True)

    def publish(count):
        for number in range(len(records) + 1, len(records) + count + 1):
            records.append(event(EventKind.TRADE, number, topic_seq=number))
            channel.followed.take_new(records[-1], 0, number)

    channel = channels.Channel("market:OAK", "md.OAK|", lambda: SimpleNamespace(hear=hear), ask)
    asyncio.run(channel.load())
    asyncio.run(channel.listen(received, 0, list))
    publish(9)
    channel.leave(received)
    publish(away)
    assert sum(made) == 9 + min(away, 4)
    asyncio.run(channel.listen(received, 9, list))
    publish(9)
    assert list(map(int, received)) == list(range(1, len(records) + 1))
