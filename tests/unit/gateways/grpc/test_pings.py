"""Clients ping to check a silent connection: one ping a second is allowed."""

import asyncio

from oms.gateways.grpc.server import PINGS_APART_MS
from tests.unit.gateways.grpc.served_grpc import ServedGrpc, play

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
SETTINGS, PING, GOAWAY = 4, 6, 7
ACK = 1


def frame(kind: int, flags: int = 0, data: bytes = b"") -> bytes:
    """Of HTTP/2, for the connection as a whole."""
    return len(data).to_bytes(3, "big") + bytes((kind, flags)) + bytes(4) + data


async def answered(reader: asyncio.StreamReader) -> int:
    """The kind of the next frame that is a ping's answer or the end."""
    while True:
        head = await asyncio.wait_for(reader.readexactly(9), 10)
        await reader.readexactly(int.from_bytes(head[:3], "big"))
        if head[3] == GOAWAY or (head[3], head[4]) == (PING, ACK):
            return head[3]


def test_who_pings_on_a_silent_connection_stays() -> None:
    """Two too early are forgiven by the library: so there are more."""

    async def scenario(served: ServedGrpc) -> None:
        reader, writer = await asyncio.open_connection("127.0.0.1", served.server.port)
        writer.write(PREFACE + frame(SETTINGS) + frame(SETTINGS, ACK))
        for _ in range(5):
            writer.write(frame(PING, data=bytes(8)))
            assert await answered(reader) == PING
            await asyncio.sleep(PINGS_APART_MS / 1_000 + 0.05)
        writer.close()

    play(scenario)
