"""Runs a trading bot that can reach the venue and nothing else.

Called by `oms run-bot`. The bot runs in a network namespace (`inside.py`); its connections to the
venue's address there are forwarded to a gateway. `hook/sitecustomize.py` redirects the SDKs that
the bot uses.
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
from typing import Final

from oms.errors import InvalidArgument, InvalidConfiguration

_HERE: Final = Path(__file__).parent
_MESSAGE_BYTES_MAX: Final = 1_024
_PIECE_BYTES: Final = 1 << 16
Address = tuple[str, int]


def run(command: Sequence[str], gateways: Sequence[Address], key: tuple[str, str]) -> int:
    """Run the bot; returns its exit code. `key`: id and secret. Raises: QuorateError."""
    port = gateways[0][1]
    here, there = socket.socketpair()
    with here:
        with there:
            first = [sys.executable, "-I", str(_HERE / "inside.py"), str(there.fileno()), str(port)]
            bot = subprocess.Popen(  # noqa: S603 - the user's own program
                [*first, *command], env=_environment(port, *key), pass_fds=[there.fileno()]
            )
        why, doors, *_ = socket.recv_fds(here, _MESSAGE_BYTES_MAX, 1)
        if doors:
            why = here.recv(_MESSAGE_BYTES_MAX)  # empty: its program has started
    if why or not doors:
        bot.wait()
        if doors:  # The namespace exists, so the command itself could not be executed.
            raise InvalidArgument(
                what="the bot was not started",
                why=f"cannot run {command[0]!r}: {why.decode()}",
                do="check the command that follows `--`",
                read="docs/bots.md, Network isolation",
            )
        raise InvalidConfiguration(
            what="the bot was not started",
            why=why.decode() or "the process exited before its network was set up",
            do="enable unprivileged user and network namespaces; `unshare -rn true` must succeed",
            read="docs/bots.md, Network isolation",
        )
    signal.signal(signal.SIGINT, lambda *_: None)  # the terminal sends it to the bot, too
    signal.signal(signal.SIGTERM, lambda *_: bot.terminate())
    return asyncio.run(_serve(socket.socket(fileno=doors[0]), gateways, bot))


def _environment(port: int, key_id: str, secret: str) -> dict[str, str]:
    """The user's variables without proxies, plus those that redirect the SDKs."""
    kept = {
        name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")
    }
    path = filter(None, (str(_HERE / "hook"), kept.get("PYTHONPATH")))
    return kept | {
        "PYTHONPATH": os.pathsep.join(path),
        "QUORATE_VENUE": f"127.0.0.1:{port}",
        "QUORATE_KEY_ID": key_id,
        "QUORATE_SECRET": secret,
        "APCA_API_KEY_ID": key_id,  # what alpaca-trade-api looks for, as do many bots
        "APCA_API_SECRET_KEY": secret,
        "APCA_API_BASE_URL": f"http://127.0.0.1:{port}/alpaca",
        "APCA_API_DATA_URL": f"http://127.0.0.1:{port}/alpaca",
    }


async def _serve(
    door: socket.socket, gateways: Sequence[Address], bot: subprocess.Popen[bytes]
) -> int:
    async def pass_on(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        # The task is canceled when the bot exits. If no gateway listens, the connection is closed.
        with contextlib.suppress(asyncio.CancelledError), contextlib.closing(writer):
            for host, port in gateways:
                with contextlib.suppress(OSError):
                    far_reader, far_writer = await asyncio.open_connection(host, port)
                    with contextlib.closing(far_writer):
                        await asyncio.gather(_copy(reader, far_writer), _copy(far_reader, writer))
                    return

    # From Python 3.12 on, `async with` would wait for connections that the bot has left open.
    with contextlib.closing(await asyncio.start_server(pass_on, sock=door)):
        return await asyncio.to_thread(bot.wait)


async def _copy(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    """Forward data until either side or the bot ends."""
    try:
        while piece := await reader.read(_PIECE_BYTES):
            writer.write(piece)
            await writer.drain()
    except OSError:
        pass  # as an end
    finally:
        writer.close()
