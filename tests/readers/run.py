"""Plays one sequence of lines, and compares every reader with the engine after each line."""

import shutil
import tempfile
import traceback
from contextlib import ExitStack, closing, suppress
from pathlib import Path
from typing import NamedTuple

from oms.gateways.api.stored.recovery import RETRY_S
from oms.venue.history.store import Store
from tests.readers import report_reader, restarts, why_reader
from tests.readers.account_reader import AccountReader
from tests.readers.alpaca_market import AlpacaMarket
from tests.readers.alpaca_reader import AlpacaReader
from tests.readers.binance_market import BinanceMarket
from tests.readers.binance_reader import BinanceReader
from tests.readers.bot_gateway import DatabaseBehind, SkippingLoop, without_delays
from tests.readers.client_reader import ClientReader
from tests.readers.corporate_truth import CorporateTruth
from tests.readers.coverage import produced_by
from tests.readers.fix_reader import FixReader
from tests.readers.generator import Generator
from tests.readers.grpc_reader import GrpcReader
from tests.readers.itch_reader import ItchReader
from tests.readers.public_truth import PublicTruth
from tests.readers.rest_reader import Gateway, RestReader
from tests.readers.stage import OPENING, Stage
from tests.readers.truth import Disagreement, Truth
from tests.scenarios import world

STEPS = 80


class Result(NamedTuple):
    """The lines that were played, the values that they produced, and the failure, if any."""

    lines: list
    produced: set
    kind: str = ""
    message: str = ""


class Readers:
    """A new venue with all of its readers."""

    def __init__(self, stack):
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self._tables = folder / "history.sqlite"
        self._loop = stack.enter_context(closing(SkippingLoop()))
        self._run = self._loop.run_until_complete
        stack.enter_context(without_delays())
        self.stage = stage = Stage(folder)
        self.truth = truth = Truth(stage)
        self._public = public = PublicTruth(truth)
        self._corporate = CorporateTruth(truth)
        for line in OPENING:
            stage.say(line)
        self.client = stack.enter_context(closing(ClientReader(stage, truth)))
        self._gateway = gateway = Gateway(stage, self._tables, self._run)
        self._write_database_on_request(self._has_price_without_trade)
        self._routes = {"rest": RestReader(gateway, truth), "grpc": GrpcReader(gateway, truth)}
        self._bots = [BinanceReader(gateway, truth), AlpacaReader(gateway, truth)]
        self._markets = [kind(gateway, truth, public) for kind in (BinanceMarket, AlpacaMarket)]
        self._feeds = [
            FixReader(stage, truth, is_42=False),
            FixReader(stage, truth, is_42=True),
            ItchReader(stage, truth),
            AccountReader(stage, truth),
        ]
        self._readers = [
            self.client, *self._routes.values(), *self._feeds, *self._bots, *self._markets,
        ]  # fmt: skip
        self._queried = [self._routes["rest"], *self._bots, *self._markets]
        self._routes |= {bot.name.lower(): bot for bot in self._bots}
        self._compare()

    def play(self, line):
        if line.startswith("restart"):
            self._restart(*line.split()[1:])
            return
        self._corporate.note(line)
        request, _, route = line.partition(" by=")
        if route:
            self._routes[route].say(request)
        elif line.startswith("alice "):
            self.client.say(line)
        else:
            self.stage.say(line)
        if "starts day" in line and self._tables.exists():
            self._write_database()
        self.stage.wait(world.STEP_NS)
        self._compare()
        self._corporate.check()

    def _compare(self):
        self.client.catch_up()
        self.truth.look()
        self._loop.settle()
        for reader in self._readers:
            reader.check()

    def _restart(self, database="current"):
        """Replace the readers with new ones, which must show what the old ones have shown."""
        # Their queries advance the log's time a little, and orders expire at whole steps.
        self.stage.wait(world.STEP_NS // 2)
        self._compare()
        earlier = self._tables.with_name("earlier.sqlite")
        if self._tables.exists():
            shutil.copy(self._tables, earlier)
        else:
            Store(earlier).close()
        self._write_database()
        before = self._responses()
        self._loop.cancel_tasks()
        self._gateway.link.close()
        if database != "current":
            earlier.replace(self._tables)
        self._gateway = Gateway(self.stage, self._tables, self._run)
        if database == "behind":  # The database catches up only if the gateway waits for it.
            self._write_database_on_request(lambda: True)
        if database == "current":
            self._write_database_on_request(self._has_price_without_trade)
        for reader in (*self._routes.values(), *self._markets):
            reader.reconnect(self._gateway)
        if database == "stalled":
            self._query_too_early()
            self._write_database()
            self._write_database_on_request(self._has_price_without_trade)
        restarts.compare(before, self._responses())
        self._write_database_on_request(self._has_price_without_trade)
        for reader in (*self._feeds, self.client):
            reader.restart()
        self.stage.wait(world.STEP_NS // 2)
        self._compare()

    def _write_database(self):
        report_reader.write(self.stage, self._tables)
        self._loop.skipped_s += RETRY_S

    def _write_database_on_request(self, is_wanted):
        """Let an existing database catch up when the gateway waits for it, if `is_wanted()`."""
        past_days = self._gateway.venue.past_days

        def write():
            if self._tables.exists() and is_wanted():
                self._write_database()
            return False

        async def wait_briefly(event_seq):
            write()
            await type(past_days).wait_briefly(past_days, event_seq)

        past_days.start_writer, past_days.wait_briefly = write, wait_briefly

    def _has_price_without_trade(self):
        """A gateway cannot tell such an instrument from one whose trades the nodes have dropped.

        A query for its trades therefore needs a database that has reached the latest event.
        """
        return any(
            view.last_price and not self._public.published(of)
            for of, view in self.truth.instruments.items()
        )

    def _responses(self):
        return {one.name: self._run(one.responses()) for one in self._queried}

    def _query_too_early(self):
        """These responses may be incomplete or rejected, but must not affect later ones."""
        for reader in self._queried:
            with suppress(DatabaseBehind):
                self._run(reader.responses())

    def finish(self):
        """Compare the readers that begin with the finished log."""
        report_reader.check(self.stage, self.truth, self._tables)
        why_reader.check(self.stage, self.truth)
        for bot in self._bots:
            bot.check_fills()
        self._restart()
        self._write_database()
        for reader in (*self._bots, *self._markets):
            reader.check_history()


def play_seed(seed):
    return _play(lambda readers: Generator(seed, readers.truth, readers.client).lines(STEPS))


def play_lines(lines):
    return _play(lambda _readers: lines)


def _play(lines_for):
    played = []
    with ExitStack() as stack:
        readers = Readers(stack)
        try:
            for line in lines_for(readers):
                played.append(line)
                readers.play(line)
            readers.finish()
        except Disagreement as error:
            return Result(played, set(), error.kind, str(error))
        except Exception as error:  # noqa: BLE001 - A reader that crashes is a finding, too.
            kind = f"{type(error).__name__} in {traceback.extract_tb(error.__traceback__)[-1].name}"
            return Result(played, set(), kind, traceback.format_exc())
        return Result(played, produced_by(readers.stage, readers.truth))
