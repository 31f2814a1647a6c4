"""A socket with much to read leaves the loop its turns."""

import asyncio

import zmq

from oms.venue.link.zmq_readable import Readable
from oms.venue.plane.link import BYTES_PER_TURN

COUNT = 6


def test_long_messages_are_read_one_a_turn() -> None:
    """Each is some 10 ms of work: heartbeats to the leader must not wait for all of them."""
    seen: list[str] = []

    async def read() -> None:
        loop = asyncio.get_running_loop()
        done = loop.create_future()

        def turn() -> None:
            seen.append("turn")
            if not done.done():
                loop.call_soon(turn)

        def on_message(_frames: list[bytes]) -> None:
            seen.append("message")
            if seen.count("message") == COUNT:
                done.set_result(None)

        with zmq.Context() as context, context.socket(zmq.PUSH) as push:
            push.bind("inproc://long")
            pull = context.socket(zmq.PULL)
            pull.connect("inproc://long")
            for _ in range(COUNT):
                push.send(bytes(BYTES_PER_TURN))
            readable = Readable(loop, pull, on_message)
            loop.call_soon(turn)
            await asyncio.wait_for(done, 10)
            readable.close()

    asyncio.run(read())
    assert "message message" not in " ".join(seen)
