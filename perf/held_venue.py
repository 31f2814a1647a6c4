"""A halted instrument with many holders, and as many open orders as a corporate action allows.

perf/worst_entry.py times its dividend, split and delisting. All orders are bids at up to 1,000
prices, so that each command changes every order. A command that misses an order or a holder ends
the benchmark.
"""

import time
from collections import Counter

from oms._core.engine import Engine
from oms.admin.genesis import RULE_VERSION
from oms.bounds import BATCH_COMMANDS_MAX, EVENT_BYTES, MATCHES_MAX
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, EventKind, OrdType, Phase, Side, TimeInForce
from oms.messages.packing import pack_batch
from perf.live_venue import FREE, MIDDLE, NEVER, START_NS, TICK

PRICES = 1_000


class HeldVenue:
    """An engine whose only session trades for all accounts, and is also the administrator."""

    def __init__(self, holders: int, other_positions: int) -> None:
        self._engine = Engine()
        self._holders = holders
        self._client_seq = 0
        commands = _opening(holders, other_positions)
        commands += [self._bid(number) for number in range(1, MATCHES_MAX + 1)]
        commands.append(ac.SetPhase(*self._sign(), 1, Phase.HALTED))
        for start in range(0, len(commands), BATCH_COMMANDS_MAX):
            entry = pack_batch(START_NS, commands[start : start + BATCH_COMMANDS_MAX])
            self._engine.apply(self._engine.applied_index + 1, entry)

    def dividend(self) -> float:
        """Return the thread CPU seconds of a dividend of 0.485."""
        expected = {EventKind.ORDER_RESTATED: MATCHES_MAX, EventKind.PAYMENT: self._holders}
        return self._timed(ac.PayDividend(*self._sign(), 1, 485_000, 1), expected)

    def split(self) -> float:
        """Return the thread CPU seconds of a split of three for two."""
        expected = {EventKind.ORDER_RESTATED: MATCHES_MAX}
        return self._timed(ac.SplitShares(*self._sign(), 1, 3, 2), expected)

    def delisting(self) -> float:
        """Return the thread CPU seconds of a delisting at 55.00."""
        expected = {EventKind.ORDER_CANCELED: MATCHES_MAX, EventKind.PAYMENT: self._holders}
        return self._timed(ac.Delist(*self._sign(), 1, 55_000_000, 2), expected)

    def _timed(self, command: c.Command, expected: dict[EventKind, int]) -> float:
        entry = pack_batch(START_NS, [command])
        started = time.thread_time()
        self._engine.apply(self._engine.applied_index + 1, entry)
        seconds = time.thread_time() - started
        kinds = Counter(self._engine.events()[::EVENT_BYTES])
        if any(kinds[kind] != count for kind, count in expected.items()):
            raise SystemExit(f"{type(command).__name__} has not changed every order and position")
        return seconds

    def _sign(self) -> tuple[int, int, int, int]:
        self._client_seq += 1
        return 1, 1, self._client_seq, NEVER

    def _bid(self, number: int) -> c.NewOrder:
        account_id, price = 1 + number % self._holders, (MIDDLE - number % PRICES) * TICK
        return c.NewOrder(
            *self._sign(), 0, number, account_id, 1, Side.BUY, OrdType.LIMIT, TimeInForce.GTC, 100,
            price, b"", b"", ord("Y"), ord("A"), ord("N"), ord("N"),
        )  # fmt: skip


def _opening(holders: int, other_positions: int) -> list[c.Command]:
    """Return the genesis and the login. Each account's positions are opened together."""
    positions = holders + other_positions
    instruments = -(-positions // holders)
    made: list[c.Command] = [
        ac.AddInstrument(*FREE, n, b"S%d" % n, 1, TICK, MIDDLE * TICK, 0, 500, Phase.CONTINUOUS)
        for n in range(1, instruments + 1)
    ]
    made += [ac.AddParticipant(*FREE, 1, b"P"), ac.AddUser(*FREE, 1, 1, b"U", b"", b"")]
    for n in range(1, holders + 1):
        made += [
            ac.AddAccount(*FREE, n, 1, b"%04X" % n, 1 << 30, 1 << 60, 1 << 40, 0),
            ac.Grant(*FREE, 1, n, Entitlement.ENTER),
            ac.DepositCash(*FREE, n, 10**12),
        ]
        made += [
            ac.DepositShares(*FREE, n, 1 + place // holders, 100)
            for place in range(n - 1, positions, holders)
        ]
    made += [ac.OpenSession(*FREE, 1, 1, 1, 1), ac.Grant(*FREE, 1, 0, Entitlement.ADMIN)]
    made.append(ac.StartDay(*FREE, 20240102, START_NS))
    genesis = c.Genesis(
        1, RULE_VERSION, len(made), 2 * MATCHES_MAX, instruments, 1, holders, 1, 1, positions
    )
    return [genesis, *made, c.Login(1, 1, 1)]
