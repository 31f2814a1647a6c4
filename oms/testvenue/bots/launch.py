"""Runs a trading bot that can reach the venue and nothing else.

Called by `oms run-bot`, `oms drill` and the fixture `venue_bot`. The bot has its own network and
a private copy of the files (`inside.py`). Its connections to the venue's ports lead to gateways.
`exchanges` serves the exchanges' own names there, and `hook/sitecustomize.py` redirects the SDKs of
a Python program.
"""

import asyncio
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from oms.errors import InvalidArgument, InvalidConfiguration
from oms.testvenue.bots import launchers, private_copy
from oms.testvenue.bots.exchanges import names
from oms.testvenue.bots.exchanges.authority import create_certificates
from oms.testvenue.bots.exchanges.credentials import Key
from oms.testvenue.bots.exchanges.front import Front, OnObstacle
from oms.testvenue.bots.exchanges.system_files import write_overlay
from oms.testvenue.bots.exchanges.tls import server_context
from oms.testvenue.bots.file_plan import mappable_ids, plan_files
from oms.testvenue.bots.inside import Plan
from oms.testvenue.bots.private_copy import PrivateCopy, shared_paths, temporary_copy
from oms.testvenue.faults.anonymous import source_address

_HERE: Final = Path(__file__).parent
_MESSAGE_BYTES_MAX: Final = 1_024
_SOCKETS_MAX: Final = 253  # Linux passes no more descriptors in one message.
_PIECE_BYTES: Final = 1 << 16
_READ: Final = "docs/bots.md, Network isolation"
Address = tuple[str, int]
Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]
Relay = Callable[[Connection, Connection], Awaitable[None]]  # The bot's end is the first one.
_SIGNAL_EXIT_BASE: Final = 128


class Access(NamedTuple):
    """What a bot can reach besides the HTTP gateway, and how it finds that."""

    ports: Mapping[int, Sequence[Address]] = {}  # The gateways behind each port of its namespace.
    variables: Mapping[str, str] = {}
    http_port: int = 0  # The default is the port of the first HTTP gateway.
    temporary: Path | None = None  # The parent of the launcher's files, if not the system's.
    copy: PrivateCopy | None = None  # By default, the bot's changes are discarded at its exit.
    shared: Sequence[Path] = ()  # The bot uses the originals of these paths.


HTTP_ONLY: Final = Access()


class Launched(NamedTuple):
    """A running bot. Its connections wait until `forward` or `serve` is called."""

    process: subprocess.Popen[bytes]
    listeners: Mapping[socket.socket, Sequence[Address]]  # They listen in the bot's namespace.
    key_id: str
    front: Front | None = None
    gateways: Sequence[Address] = ()  # The HTTP gateways, to which the front leads.
    cleanup: contextlib.ExitStack | None = None  # The stack removes the launcher's files.
    connected: threading.Event | None = None  # The bot's first connection sets it.

    @property
    def has_connected(self) -> bool:
        return self.connected is not None and self.connected.is_set()

    def forward(self) -> int:
        """Forward the bot's connections until the bot exits, and return its return code."""
        return asyncio.run(self.serve(_copy_both_ways))

    async def serve(self, relay: Relay) -> int:
        """Pass each connection to `relay` until the bot exits, and return its return code."""

        async def connect(gateways: Sequence[Address], *bot: *Connection) -> None:
            if self.connected is not None:
                self.connected.set()
            await _connect(gateways, source_address(self.key_id), relay, *bot)

        # `async with` on a server would wait for connections that the bot has left open.
        with contextlib.ExitStack() as servers:
            if self.cleanup is not None:
                servers.push(self.cleanup)
            for listener, gateways in self.listeners.items():
                accept = partial(connect, gateways)
                servers.callback((await asyncio.start_server(accept, sock=listener)).close)
            if self.front is not None:
                await self.front.start(partial(connect, self.gateways), servers)
            return await asyncio.to_thread(self.process.wait)


def run(
    command: Sequence[str],
    gateways: Sequence[Address],
    key: tuple[str, str],
    access: Access = HTTP_ONLY,
) -> int:
    """Run a bot in the foreground, and return its exit code. Raises: QuorateError."""
    bot = start(command, gateways, key, access)
    signal.signal(signal.SIGINT, lambda *_: None)  # The terminal also sends it to the bot.
    signal.signal(signal.SIGTERM, lambda *_: bot.process.terminate())
    return_code = bot.forward()
    if return_code >= 0 and not bot.has_connected:
        sys.stderr.write(f"warning: {launchers.NO_CONNECTION}\n")
    return shell_exit_code(return_code)


def check_isolation(directory: Path, shared: Sequence[Path]) -> None:
    """Start an empty program as a bot. Raises: QuorateError."""
    access = Access(shared=shared)
    start(
        ["/bin/sh", "-c", ""], [("127.0.0.1", 0)], ("", ""), access, directory=directory
    ).forward()


def shell_exit_code(return_code: int) -> int:
    """Convert a return code, which is negative after a signal, to what a shell reports."""
    return _SIGNAL_EXIT_BASE - return_code if return_code < 0 else return_code


def start(
    command: Sequence[str],
    gateways: Sequence[Address],
    key: tuple[str, str],
    access: Access = HTTP_ONLY,
    *,
    directory: Path | None = None,
    is_captured: bool = False,
    descriptors: Sequence[int] = (),
    on_obstacle: OnObstacle | None = None,
) -> Launched:
    """Start a bot in its own network, with a private copy of the files. Raises: QuorateError.

    `key` is the ID and the secret of an API key. A captured bot leads its own process group, reads
    no input, and writes its output and its errors to one pipe. The bot inherits `descriptors`.
    """
    launchers.check_command(command)
    if not gateways:
        raise InvalidConfiguration(
            what="the bot was not started",
            why="the venue has no HTTP gateway",
            do="add one with `oms gateway add --protocol http`",
            read="docs/bots.md, Run a bot",
        )
    port = access.http_port or gateways[0][1]
    ports = {**access.ports, port: gateways}
    environment = _environment(port, *key)
    if is_captured:
        environment["PYTHONUNBUFFERED"] = "1"
        # A pipe has no width. pytest's workers inherit 80 columns, at which a bot would wrap lines.
        environment.pop("COLUMNS", None)
        environment.pop("LINES", None)
    environment |= access.variables
    with contextlib.ExitStack() as unless_started:
        folder = Path(tempfile.mkdtemp(prefix="quorate-bot-", dir=access.temporary)).resolve()
        unless_started.callback(shutil.rmtree, folder, ignore_errors=True)
        certificates = create_certificates()
        context = server_context(certificates.server_pem, folder)
        mounts, variables = write_overlay(folder, certificates, environment)
        mounts = {**mounts, **launchers.write_stand_ins(folder / "bin", environment)}
        environment |= variables
        environment["PATH"] = os.pathsep.join([str(folder / "bin"), *os.get_exec_path(environment)])
        addresses = [*(("127.0.0.1", one) for one in ports), *names.TLS_ADDRESSES]
        plan = _plan(addresses, mounts, access, directory or Path(), folder, unless_started)
        plan_file = folder / "plan.json"  # Other users could read it on a command line.
        plan_file.write_text(json.dumps(plan._asdict()), encoding="ascii")
        process, sockets = _spawn(
            command, plan_file, environment, descriptors, is_captured=is_captured
        )
        cleanup = unless_started.pop_all()
    listeners = dict(zip(sockets, ports.values(), strict=False))
    *tls_listeners, resolver = sockets[len(ports) :]
    front = Front(resolver, tls_listeners, context, Key(*key), on_obstacle)
    return Launched(process, listeners, key[0], front, gateways, cleanup, threading.Event())


def _plan(
    addresses: Sequence[Address],
    mounts: Mapping[str, str],
    access: Access,
    directory: Path,
    folder: Path,
    cleanup: contextlib.ExitStack,
) -> Plan:
    """Create the directories for the bot's view of the files. Raises: InvalidArgument."""
    copy = access.copy or cleanup.enter_context(temporary_copy(access.temporary))
    for path in copy.files, copy.work, folder / "scratch":
        path.mkdir(mode=0o700, exist_ok=True)
    work = tempfile.mkdtemp(dir=copy.work)
    cleanup.callback(shutil.rmtree, work, ignore_errors=True)
    cleanup.callback(shutil.rmtree, copy.files / folder.relative_to("/"), ignore_errors=True)
    ids, directory = mappable_ids(), directory.resolve(strict=True)
    shared = shared_paths(access.shared)
    home = Path(os.path.expanduser("~")).resolve()  # noqa: PTH111 - a user may have no home
    return Plan(
        id_maps=["".join(f"{one.start} {one.start} {len(one)}\n" for one in kind) for kind in ids],
        addresses=addresses,
        files=plan_files(ids, directory=directory, home=home, launcher_files=folder, shared=shared),
        changes=str(copy.files),
        work=work,
        is_durable=copy.is_durable,
        scratch=str(folder / "scratch"),
        shared=shared,
        hidden=[str(copy.files), str(copy.work)],
        mounts=mounts,
        directory=str(directory),
    )


def _spawn(
    command: Sequence[str],
    plan_file: Path,
    environment: Mapping[str, str],
    descriptors: Sequence[int],
    *,
    is_captured: bool,
) -> tuple[subprocess.Popen[bytes], list[socket.socket]]:
    """Return the process, and the sockets of `inside.py`. Raises: QuorateError."""
    here, there = socket.socketpair()
    with here:
        with there:
            first = [sys.executable, "-I", "-S", str(_HERE / "inside.py"), str(there.fileno())]
            process = subprocess.Popen(  # noqa: S603 - the user's own program
                [*first, str(plan_file), *command],
                env=environment,
                pass_fds=[there.fileno(), *descriptors],
                stdin=subprocess.DEVNULL if is_captured else None,
                stdout=subprocess.PIPE if is_captured else None,
                stderr=subprocess.STDOUT if is_captured else None,
                start_new_session=is_captured,
            )
        message, received, *_ = socket.recv_fds(here, _MESSAGE_BYTES_MAX, _SOCKETS_MAX)
        # The second message is empty if the program has started.
        failure = here.recv(_MESSAGE_BYTES_MAX) if received else message
    if received and not failure:
        return process, [socket.socket(fileno=one) for one in received]
    process.communicate()
    for descriptor in received:
        os.close(descriptor)
    step, _, reason = failure.decode(errors="replace").partition(":")
    if step == "command":
        raise _not_executable(command[0], reason)
    if step == "files":
        raise _no_private_copy(reason)
    raise _no_isolation(reason or "the process exited before its isolation was set up")


def _not_executable(program: str, reason: str) -> InvalidArgument:
    return InvalidArgument(
        what="the bot was not started",
        why=f"cannot run {program!r}: {reason}",
        do="check the bot's command line; a script may need its interpreter, as in `python bot.py`",
        read="docs/bots.md, Run a bot",
    )


def _no_isolation(reason: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what="the bot was not started",
        why=reason,
        do="allow unprivileged namespaces and mounts; `unshare -rnm true` must succeed",
        read=_READ,
    )


def _no_private_copy(reason: str) -> InvalidConfiguration:
    return InvalidConfiguration(
        what="the bot was not started, because it cannot get a private copy of the files",
        why=reason,
        do="use Linux 5.13 or later with overlayfs; move a directory that cannot have an overlay to"
        " a file system such as ext4, or let the bot change it with --share",
        read=private_copy.READ,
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
        # Without this variable, the JavaScript SDK would send its REST requests to DATA_PROXY_WS.
        "APCA_DATA_BASE_URL": f"http://127.0.0.1:{port}/alpaca",
    }


async def _connect(
    gateways: Sequence[Address],
    source: str,
    relay: Relay,
    reader: asyncio.StreamReader,
    writer: asyncio.StreamWriter,
) -> None:
    """A gateway on this host recognizes the bot's connections by the address `source`."""
    # The task is canceled when the bot exits. If no gateway listens, the connection is closed.
    with contextlib.suppress(asyncio.CancelledError), contextlib.closing(writer):
        for host, port in gateways:
            local = (source, 0) if host.startswith("127.") else None
            with contextlib.suppress(OSError):
                gateway = await asyncio.open_connection(host, port, local_addr=local)
                with contextlib.closing(gateway[1]):
                    await relay((reader, writer), gateway)
                return


async def _copy_both_ways(bot: Connection, gateway: Connection) -> None:
    await asyncio.gather(_copy(bot[0], gateway[1]), _copy(gateway[0], bot[1]))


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
