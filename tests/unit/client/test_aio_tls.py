"""The asyncio client over TLS."""

import asyncio
import ssl

from oms.client.aio import AsyncClient
from tests.support.certificates import make_certificate
from tests.support.fake_venue import FakeDoor, FakeVenue


class SlowToClose(asyncio.Protocol):
    """A gateway that takes a while to notice that its client has left."""

    def __init__(self):
        self.door = FakeDoor(FakeVenue(), b"SECRET")
        self.gone = asyncio.Event()

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        self.door.receive(data, processes=True)
        self.transport.write(self.door.pull())

    def connection_lost(self, _):
        self.gone.set()

    def stall(self, seconds):
        self.transport.pause_reading()
        asyncio.get_running_loop().call_later(seconds, self.transport.resume_reading)


def test_close_releases_the_socket_if_the_gateway_answers_late(tmp_path):
    file = tmp_path / "venue.pem"
    make_certificate(file)
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(file)

    async def story():
        gateway = SlowToClose()
        loop = asyncio.get_running_loop()
        async with await loop.create_server(lambda: gateway, "127.0.0.1", 0, ssl=context) as server:
            address = server.sockets[0].getsockname()
            client = await AsyncClient.connect([address], "user", "SECRET", tls=file)
            connection = client._wire.transport.get_extra_info("socket")
            gateway.stall(0.5)
            await client.close()
            descriptor = connection.fileno()
            await gateway.gone.wait()
            assert descriptor == -1

    asyncio.run(story())
