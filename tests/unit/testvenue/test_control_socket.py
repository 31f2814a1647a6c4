"""A client can tell a request that was never sent from one whose outcome is unknown."""

import asyncio
from contextlib import closing

import msgspec
import pytest

from oms.testvenue import control_socket


class Message(msgspec.Struct):
    text: str


async def ask(path):
    streams = await control_socket.connect(path)
    return streams and await control_socket.exchange(streams, Message("a"), Message, 30)


async def ask_blocking(path):
    def call():
        with closing(control_socket.BlockingConnection()) as connection:
            is_connected = connection.connect(path, 30, expects_greeting=True)
            return connection.exchange(Message("a"), Message, 30) if is_connected else None

    return await asyncio.to_thread(call)


@pytest.mark.parametrize("client", [ask, ask_blocking])
def test_the_bytes_and_outcomes_of_an_exchange(tmp_path, client):
    path, received, replies = tmp_path / "a.sock", [], [b'{"text":"b"}\n', b"", b"{\n"]

    async def serve(reader, writer):
        with closing(writer):
            writer.write(b"ready\n")
            received.append(await reader.readline())
            writer.write(replies.pop(0))

    async def scenario():
        assert await client(path) is None
        async with control_socket.listening(path, serve, 100):
            assert await client(path) == Message("b")
            while replies:
                with pytest.raises(control_socket.NoReply):
                    await client(path)

    asyncio.run(scenario())
    assert received == [b'{"text":"a"}\n'] * 3
    assert not path.exists()


def test_a_server_that_lasts_until_the_exit_does_not_use_its_expired_short_name(tmp_path, caplog):
    async def listen():
        server = await control_socket.listen_until_exit(tmp_path / "a.sock", lambda *_: None)
        with (tmp_path / "file").open("w"):  # It gets the descriptor that is in the short name.
            server.close()

    asyncio.run(listen())
    assert not caplog.records
