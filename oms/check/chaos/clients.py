"""The clients of `oms chaos`: the demo's robots by OUCH, and two each by FIX, HTTP and gRPC.

Called by `run.py`, which treats them as one crowd. gRPC clients need the extra `grpc`.
"""

import asyncio
import itertools
import random
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.samples import demo_config, new_login
from oms.check.chaos.fix_trader import FixTrader
from oms.check.chaos.http_trader import HttpTrader
from oms.check.chaos.trader import Gateways, Trader
from oms.check.history import SUFFIX, Clock
from oms.config import AccountConfig, VenueConfig
from oms.datadir.gateway_kinds import KINDS, is_installed
from oms.testvenue.robots.crowd import Crowd
from oms.testvenue.robots.market import Market
from oms.testvenue.robots.tally import Tally

FIX_TRADERS: Final = ("FIX1", "FIX2")
HTTP_TRADERS: Final = ("WEB1", "WEB2")
GRPC_TRADERS: Final = ("RPC1", "RPC2") if is_installed(KINDS["grpc"]) else ()
SIGNS: Final = "WEB2"  # signs its requests; the others use passwords
OTHERS_SHARE: Final = 0.1  # of each client that is not a robot, relative to all orders
BURST_MAX: Final = 4
OnAccepted = Callable[[int], None]  # gets the venue's time of an acceptance


def chaos_config(seed: int) -> VenueConfig:
    """The demo's venue, with an account and a login for each client that is not a robot."""
    config = demo_config(seed)
    house = config.participants[0]
    names = (*FIX_TRADERS, *HTTP_TRADERS, *GRPC_TRADERS)
    accounts = [
        AccountConfig(firm=name, participant=house, cash="1000000000", all_shares=10_000_000)
        for name in names
    ]
    users = [new_login(name, house, [name]) for name in names]
    return msgspec.structs.replace(
        config, accounts=[*config.accounts, *accounts], users=[*config.users, *users]
    )


class Clients(Crowd):
    """See the module's header."""

    def __init__(
        self, config: VenueConfig, *, seed: int, rate: float, on_accepted: OnAccepted, tally: Tally
    ) -> None:
        super().__init__(config, seed=seed, rate=rate, on_accepted=on_accepted, tally=tally)
        draw = random.Random(seed + 2)  # noqa: S311 - repeatable decisions, not a secret
        market = Market(config.instruments, draw)
        self._draw = draw
        self._rate_of_others = rate * OTHERS_SHARE
        self._connected: list[asyncio.Task[None]] = []
        kinds: dict[str, tuple[Sequence[str], type[Trader]]] = {
            "fix": (FIX_TRADERS, FixTrader),
            "http": (HTTP_TRADERS, HttpTrader),
        }
        if GRPC_TRADERS:
            from oms.check.chaos.grpc_trader import GrpcTrader  # noqa: PLC0415 - an extra

            kinds["grpc"] = GRPC_TRADERS, GrpcTrader
        users = {user.name: user for user in config.users}
        self.others = {  # by protocol
            protocol: [kind(users[name], market, draw, tally) for name in names]
            for protocol, (names, kind) in kinds.items()
        }

    @property
    def _every_other(self) -> Iterator[Trader]:
        return itertools.chain.from_iterable(self.others.values())

    def figures(self) -> dict[str, dict[str, int]]:
        return {
            protocol: {name: sum(getattr(one, name) for one in each) for name in each[0].figures}
            for protocol, each in self.others.items()
        }

    @property
    def in_flight(self) -> int:
        return super().in_flight + sum(trader.in_flight for trader in self._every_other)

    def connect_others(self, protocol: str, gateways: Gateways, folder: Path, clock: Clock) -> None:
        """Start these clients. They connect again whenever a connection ends, until `close`."""
        for trader in self.others[protocol]:
            running = trader.run(gateways, folder / f"{trader.name}{SUFFIX}", clock)
            self._connected.append(asyncio.create_task(running))

    async def trade(self, stop: asyncio.Event) -> None:
        async with asyncio.TaskGroup() as group:
            group.create_task(super().trade(stop))
            for trader in self._every_other:
                group.create_task(self._keep_trading(trader, stop))

    async def _keep_trading(self, trader: Trader, stop: asyncio.Event) -> None:
        while not stop.is_set():
            size = self._draw.randint(1, BURST_MAX)
            trader.burst(size)
            await asyncio.sleep(self._draw.expovariate(self._rate_of_others / size))

    def burst(self, size: int) -> None:
        super().burst(size)
        for trader in self._every_other:
            trader.burst(size)

    def note_kill(self) -> int:
        return super().note_kill() + sum(trader.note_kill() for trader in self._every_other)

    async def close(self) -> None:
        for task in self._connected:
            task.cancel()
        ended = await asyncio.gather(*self._connected, return_exceptions=True)
        await super().close()
        for error in ended:
            if isinstance(error, Exception):
                raise error
