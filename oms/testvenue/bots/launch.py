"""Runs a trading bot that can reach the venue and nothing else.

Called by `oms run-bot` and by the fixture `venue_bot`. The bot runs in a network namespace
(`inside.py`), and its connections to the venue's address there are forwarded to a gateway.
`hook/sitecustomize.py` redirects the SDKs of a Python program.
"""

import asyncio
import contextlib
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Final, NamedTuple

from oms.errors import InvalidArgument, InvalidConfiguration
from oms.testvenue.faults.anonymous import source_address

_HERE: Final = Path(__file__).parent
_MESSAGE_BYTES_MAX: Final = 1_024
_PIECE_BYTES: Final = 1 << 16
_READ: Final = "docs/bots.md, Network isolation"
Address = tuple[str, int]


class Launched(NamedTuple):
    """A running bot. Its connections wait until `forward` is called."""

    process: subprocess.Popen[bytes]
    listener: socket.socket  # It listens at the venue's address in the bot's namespace.
    gateways: Sequence[Address]
    key_id: str

    def forward(self) -> int:
        """Forward the bot's connections until the bot exits, and return its exit code."""
        source = source_address(self.key_id)
        return asyncio.run(_serve(self.listener, self.gateways, self.process, source))


def run(command: Sequence[str], gateways: Sequence[Address], key: tuple[str, str]) -> int:
    """Run a bot in the foreground, and return its exit code. Raises: QuorateError."""
    bot = start(command, gateways, key)
    signal.signal(signal.SIGINT, lambda *_: None)  # The terminal also sends it to the bot.
    signal.signal(signal.SIGTERM, lambda *_: bot.process.terminate())
    return bot.forward()


def start(
    command: Sequence[str],
    gateways: Sequence[Address],
    key: tuple[str, str],
    *,
    directory: Path | None = None,
    is_captured: bool = False,
) -> Launched:
    """Start a bot in its own network namespace. Raises: QuorateError.

    `key` is the ID and the secret of an API key. A captured bot leads its own process group, reads
    no input, and writes its output and its errors to one pipe.
    """
    if not gateways:
        raise InvalidConfiguration(
            what="the bot was not started",
            why="the venue has no HTTP gateway",
            do="add one with `oms gateway add --protocol http`",
            read="docs/bots.md, Run a bot",
        )
    port = gateways[0][1]
    environment = _environment(port, *key) | ({"PYTHONUNBUFFERED": "1"} if is_captured else {})
    here, there = socket.socketpair()
    with here:
        with there:
            first = [sys.executable, "-I", str(_HERE / "inside.py"), str(there.fileno()), str(port)]
            process = subprocess.Popen(  # noqa: S603 - the user's own program
                [*first, *command],
                env=environment,
                cwd=directory,
                pass_fds=[there.fileno()],
                stdin=subprocess.DEVNULL if is_captured else None,
                stdout=subprocess.PIPE if is_captured else None,
                stderr=subprocess.STDOUT if is_captured else None,
                start_new_session=is_captured,
            )
        failure, listeners, *_ = socket.recv_fds(here, _MESSAGE_BYTES_MAX, 1)
        if listeners:
            failure = here.recv(_MESSAGE_BYTES_MAX)  # It is empty if the program has started.
    if listeners and not failure:
        return Launched(process, socket.socket(fileno=listeners[0]), gateways, key[0])
    process.communicate()
    if listeners:  # The namespace exists, so the command itself could not be executed.
        os.close(listeners[0])
        raise InvalidArgument(
            what="the bot was not started",
            why=f"cannot run {command[0]!r}: {failure.decode()}",
            do="check the bot's command line",
            read=_READ,
        )
    raise InvalidConfiguration(
        what="the bot was not started",
        why=failure.decode() or "the process exited before its network was set up",
        do="enable unprivileged user and network namespaces; `unshare -rn true` must succeed",
        read=_READ,
    )


def _environment(port: int, key_id: str, secret: str) -> dict[str, str]:
    """The user's variables without proxies and OAuth token, plus those that redirect the SDKs."""
    kept = {
        name: value
        for name, value in os.environ.items()
        if not name.lower().endswith("_proxy") and name != "APCA_API_OAUTH"
    }
    path = filter(None, (str(_HERE / "hook"), kept.get("PYTHONPATH")))
    return kept | {
        "PYTHONPATH": os.pathsep.join(path),
        "QUORATE_VENUE": f"127.0.0.1:{port}",
        "QUORATE_KEY_ID": key_id,
        "QUORATE_SECRET": secret,
        # Alpaca's Go SDK and alpaca-trade-api read these variables, and so do many bots.
        "APCA_API_KEY_ID": key_id,
        "APCA_API_SECRET_KEY": secret,
        "APCA_API_BASE_URL": f"http://127.0.0.1:{port}/alpaca",
        "APCA_API_DATA_URL": f"http://127.0.0.1:{port}/alpaca",
        "DATA_PROXY_WS": f"ws://127.0.0.1:{port}/alpaca/v2",
    }


async def _serve(
    listener: socket.socket, gateways: Sequence[Address], bot: subprocess.Popen[bytes], source: str
) -> int:
    """A gateway on this host recognizes the bot's connections by the address `source`."""

    async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # The task is canceled when the bot exits. If no gateway listens, the connection is closed.
        with contextlib.suppress(asyncio.CancelledError), contextlib.closing(writer):
            for host, port in gateways:
                local = (source, 0) if host.startswith("127.") else None
                with contextlib.suppress(OSError):
                    far_reader, far_writer = await asyncio.open_connection(
                        host, port, local_addr=local
                    )
                    with contextlib.closing(far_writer):
                        await asyncio.gather(_copy(reader, far_writer), _copy(far_reader, writer))
                    return

    # From Python 3.12 on, `async with` would wait for connections that the bot has left open.
    with contextlib.closing(await asyncio.start_server(pass_on, sock=listener)):
        return await asyncio.to_thread(bot.wait)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Forward data until either side or the bot ends."""
    try:
        while piece := await reader.read(_PIECE_BYTES):
            writer.write(piece)
            await writer.drain()
    except OSError:
        pass  # A broken connection is closed like one that has ended.
    finally:
        writer.close()
