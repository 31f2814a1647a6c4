"""One seeded life: clients leave, lose bytes and return over several trading days.

In between, orders are filled, canceled, replaced, busted, split and lowered by dividends, and nodes
and gateways are killed. Each client's ledger is compared with the venue's record after each return.
"""

import contextlib
import datetime as dt
import gc
import itertools
import multiprocessing
import sys
import tempfile
import time
import traceback
from collections import Counter
from collections.abc import Iterable, Iterator
from functools import partial
from pathlib import Path
from typing import NamedTuple, TextIO
from unittest import mock

import pytest

from oms.gateways.api import steps
from oms.gateways.api.storage.block_file import BLOCKS
from oms.messages.rule_versions import (
    RULES_CARRIED_REPORTS,
    RULES_FIX_DAYS,
    RULES_KNOWN,
    RULES_STATED_RESETS,
)
from oms.venue.link.standby import BUSY_EVENTS
from tests.ledgers import api_ledgers as api
from tests.ledgers.fix_engine import BEGIN_STRINGS
from tests.ledgers.fix_ledger import FixLedger, ResetTime, Settings
from tests.ledgers.ledger import Ledger
from tests.ledgers.ouch_ledgers import OuchLedger, PythonLedger
from tests.ledgers.venue import CONFIG, PASSWORD, SYMBOL, Venue
from tests.simulation.member import WatchedLog
from tests.simulation.world import MS, SECOND, WALL_NS
from tests.support.older_rules import begin_with_rules
from tests.support.production import on_template, open_with_bands

PRODUCTION_EVERY = 3  # Every third seed uses the production template.
DAYS = 4
STEPS_PER_DAY = 20
PRICE_STEP = 1_600  # Prices stay on the tick after a split on each night.

ACCIDENTS = (
    FixLedger.start_stale_standby,
    FixLedger.restart_from_old_store,
    FixLedger.lose_store,
    FixLedger.reset_in_connection,
    FixLedger.request_replay,
)


class Result(NamedTuple):
    seed: int
    fault: str
    done: Counter[str]
    cpu_s: float


class Life:
    def __init__(self, venue: Venue, rule_version: int, *, is_production: bool) -> None:
        has_setting = rule_version >= RULES_CARRIED_REPORTS
        self._has_fix_days = rule_version >= RULES_FIX_DAYS
        self._has_stated_resets = rule_version >= RULES_STATED_RESETS
        self.venue, self.draw = venue, venue.draw
        self._middle = 1_280_000
        self._date = dt.datetime.fromtimestamp(WALL_NS // SECOND, dt.UTC).date()
        self._is_open = True
        for user in "TAKE", "OUCH", "PY", "API", "F0", "F1", "F2", "F3":
            venue.admin.add_trader(
                user,
                participant=CONFIG.participants[0],
                cash="90000000",
                shares={SYMBOL: 90_000},
                password=PASSWORD,
                cancel_on_disconnect=is_production,
            )
            if is_production:
                venue.admin.assign_fees(user, 1)
        if is_production:
            open_with_bands(venue.admin, CONFIG)
        venue.admin.set_phase("all", "CONTINUOUS")
        self._taker = OuchLedger(venue, "TAKE")
        http = api.Api(venue, "API")
        self._traders = [OuchLedger(venue, "OUCH"), PythonLedger(venue, "PY"), api.RestLedger(http)]
        self._traders += [
            self._fix(f"F{at}", complete_reports=has_setting and at < 2, resets=at % 2 == 1)
            for at in range(4)
        ]
        readers = api.AlpacaLedger, api.BinanceLedger, api.WebSocketLedger, api.GrpcLedger
        self._clients: list[Ledger] = [*self._traders, *(kind(http) for kind in readers)]
        # Only a drop copy with the setting can book the bust of an OUCH order.
        for user, is_complete in [("F0", False)] + [("OUCH", True)] * has_setting:
            resets = self.draw.random() < 0.5
            copy = self._fix(user, complete_reports=is_complete, resets=resets, drop_copy=True)
            self._clients.append(copy)

    def _fix(self, user: str, **options: bool) -> FixLedger:
        version = self.draw.choice(list(BEGIN_STRINGS))
        reset_time = self.draw.choice(list(ResetTime)) if self._has_fix_days else ResetTime.AT_START
        settings = Settings(version, reset_time, has_mishaps=self._has_fix_days, **options)
        return FixLedger(self.venue, user, settings)

    def _pass_time(self, now: ResetTime) -> None:
        for client in self._clients:
            if isinstance(client, FixLedger):
                # Without an earlier Logon on that day, the venue cannot tell that the new numbers
                # are meant for the next day (tests/README.md).
                if now is client.settings.reset_time is ResetTime.BEFORE_CLOSE:
                    self.visit(client)
                client.pass_time(now)

    def run(self) -> None:
        always = [self.visit] * 5 + [self.depart] * 5 + [self.bust] * 2
        for client in reversed(self._clients):  # The drop copies log on before the first order.
            self.visit(client)
        for _ in range(DAYS - 1):
            self._take_steps([*always, *[self.trade] * 6, *[self.upset] * 2], STEPS_PER_DAY)
            self._pass_time(ResetTime.BEFORE_CLOSE)
            self._take_steps([self.visit, self.visit, self.trade], 4)
            self._do("end of day")
            self.venue.admin.end_day()
            self._is_open = False
            self._pass_time(ResetTime.AFTER_CLOSE)
            self._take_steps(always, 4)
            self._corporate_action()
            self._start_day()
            self._pass_time(ResetTime.AT_START)
            self._pass_time(ResetTime.AFTER_START)
        self._take_steps([self.trade, self.bust], 4)
        for client in self._clients:
            self.visit(client)

    def _take_steps(self, choices: list, count: int) -> None:
        steps = self.draw.choices(choices, k=count)
        if self.draw.random() < 0.5:
            failures = [self.fail_over, self.restart_nodes, self.restart_gateway]
            steps.insert(
                self.draw.choice((0, self.draw.randrange(count))), self.draw.choice(failures)
            )
        for step in steps:
            step()

    def _do(self, what: str, *details: str) -> None:
        self.venue.done[what] += 1
        self.venue.world.note("step", what, *details)

    # ---- clients

    def visit(self, client: Ledger | None = None) -> None:
        """A client returns or catches up, compares its ledger, and enters orders."""
        client = client or self.draw.choice(self._clients)
        if client.is_connected and client.line.is_deaf:
            client.cut()
        self.venue.settle()
        self._do("visit", client.name)
        may_queue = isinstance(client, FixLedger) and client.settings.has_mishaps
        if may_queue and client in self._traders and self.draw.random() < 0.3:
            self._enter(client, "BUY")
        client.catch_up()
        client.compare()
        if self._is_open and client in self._traders:
            if client.line:
                client.line.is_deaf = self.draw.random() < 0.15
            self._cancel_or_replace(client)
            self._enter(client, "BUY")
            self._enter(client, "SELL")

    def upset(self) -> None:
        """A FIX client has an accident with its store, while it and the market continue."""
        if not self._has_stated_resets:
            return
        clients = [one for one in self._clients if isinstance(one, FixLedger)]
        client = self.draw.choice([one for one in clients if not one.settings.resets])
        accident = self.draw.choice(ACCIDENTS)
        if client.is_connected and client.line.is_deaf:
            client.cut()
        self.venue.settle()
        self._do(accident.__name__.replace("_", " "), client.name)
        client.catch_up()
        client.compare()

        def go_on() -> None:
            if client in self._traders and client.is_connected:
                self._enter(client, "BUY")
            self.trade()

        accident(client, go_on)
        self.visit(client)

    def _enter(self, client: Ledger, side: str) -> None:
        distance = self.draw.randint(1, 3) * PRICE_STEP
        price = self._middle + (distance if side == "SELL" else -distance)
        tif = self.draw.choice(("DAY", "GTC", "GTC"))
        client.enter(side, self.draw.randint(10, 200), price, tif)

    def _cancel_or_replace(self, client: Ledger) -> None:
        keys = [key for key, (qty, _) in client.orders.items() if qty]
        if not keys:
            return
        how, key = self.draw.choice(("cancel", "replace")), self.draw.choice(keys)
        self._do(how, client.name)
        if how == "cancel":
            client.cancel(key)
        else:
            client.replace(key, self.draw.randint(201, 400))

    def depart(self) -> None:
        connected = [one for one in self._clients if one.is_connected]
        if not connected:
            return
        client = self.draw.choice(connected)
        how = "cut" if client.line.is_deaf else self.draw.choice(("logout", "cut", "deaf"))
        self._do(how, client.name)
        if how == "logout":
            client.leave()
        elif how == "deaf":
            client.line.is_deaf = True
        else:  # Every report has arrived, but the venue cannot know that.
            self.venue.settle()
            client.cut()
            self.venue.settle()

    # ---- the market

    def trade(self) -> None:
        self._do("trade")
        side, sign = self.draw.choice((("BUY", 1), ("SELL", -1)))
        if not self._taker.is_connected or self._taker.compared_day < self.venue.day:
            self.visit(self._taker)
        limit = self._middle + sign * 8 * PRICE_STEP
        self._taker.enter(side, self.draw.randint(1, 200), limit, "IOC")
        self._taker.catch_up()

    def bust(self) -> None:
        if self.venue.bustable:
            self._do("bust")
            self.venue.admin.bust(self.draw.choice(sorted(self.venue.bustable)))

    def _corporate_action(self) -> None:
        if self.draw.random() < 0.5:
            self._do("split")
            self.venue.admin.split(SYMBOL, "2:1", key=self.venue.day)
            self._middle //= 2
        if self.draw.random() < 0.5:
            self._do("dividend")
            self.venue.admin.dividend(SYMBOL, "0.16", key=100 + self.venue.day)

    def _start_day(self) -> None:
        for client in self._clients:
            if client.compared_day < self.venue.day and not client.may_skip_a_day:
                self.visit(client)
        self._do("start of day")
        self._date += dt.timedelta(days=self.draw.choice((1, 1, 3)))
        self.venue.admin.start_day(date=self._date.isoformat())
        self.venue.admin.set_phase("all", "CONTINUOUS")
        self._is_open = True

    # ---- failures

    def fail_over(self) -> None:
        self._do("failover")
        leader = self.venue.leader()
        leader.kill()
        self.venue.await_health()
        leader.start()

    def restart_nodes(self) -> None:
        self._do("restart of all nodes")
        for node in self.venue.nodes.values():
            node.kill()
            node.start()
        self.venue.await_health()

    def restart_gateway(self) -> None:
        gateway = self.draw.choice(list(self.venue.gateways.values()))
        self._do("restart of a gateway", gateway.name)
        self.venue.settle()
        gateway.kill()
        gateway.start()
        self.venue.wait(20 * MS)
        self.venue.await_health()


def play(seed: int, rule_version: int = RULES_KNOWN, trace: TextIO | None = None) -> Result:
    began_s, fault = time.process_time(), ""
    place = "/dev/shm" if Path("/dev/shm").is_dir() else None
    with contextlib.ExitStack() as stack:
        root = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ledgers-", dir=place)))
        # The tasks of killed processes never finish, and their destructors must not run meanwhile.
        sys.unraisablehook = lambda _error: None
        gc.collect()
        gc.disable()
        venue = Venue(seed, root, trace)
        BLOCKS.open_in(root, mock.Mock())  # All gateways share this file, so no kill may close it.
        stack.enter_context(venue.seams.in_place())
        stack.enter_context(mock.patch("oms.gateways.process.gc"))
        stack.enter_context(mock.patch("oms.venue.node.main.RaftLog", WatchedLog))
        begin_with_rules(stack.enter_context(pytest.MonkeyPatch.context()), rule_version)
        for module in (
            "oms.venue.node.rule_floor",
            "oms.gateways.process",
        ):  # Older rules are served too.
            stack.enter_context(mock.patch(f"{module}.RULES_SERVED", rule_version))
        stack.enter_context(mock.patch("oms.venue.link.standby.BUSY_EVENTS", BUSY_EVENTS))
        # A seed is reproducible only if the steps of the API do not depend on real time.
        clock = itertools.count(step=steps.STEP_S / 4).__next__
        stack.enter_context(mock.patch.multiple(steps, perf_counter=clock, thread_time=clock))
        try:
            is_production = seed % PRODUCTION_EVERY == 0 and rule_version == RULES_KNOWN
            venue.start(root, on_template(CONFIG, order_rate=5) if is_production else CONFIG)
            Life(venue, rule_version, is_production=is_production).run()
        except Exception:  # noqa: BLE001 - The result carries it to the parent process.
            fault = traceback.format_exc()
    return Result(seed, fault, venue.done, time.process_time() - began_s)


def play_each(seeds: Iterable[int], rule_version: int = RULES_KNOWN) -> Iterator[Result]:
    """Play in child processes, because killed processes leave their files open."""
    with multiprocessing.get_context("spawn").Pool(1, maxtasksperchild=20) as pool:
        yield from pool.imap(partial(play, rule_version=rule_version), seeds)
