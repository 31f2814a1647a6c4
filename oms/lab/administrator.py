"""Connects `oms.admin.Administrator`, and the words of `oms admin`, to a market in memory."""

from typing import Final, TypeVar

import msgspec

from oms.admin.requests import RequestRefused
from oms.admin.session import AdminSession
from oms.client.prices import PriceUnits
from oms.client.quantities import QuantityUnits
from oms.errors import CommandRejected, InvalidArgument
from oms.lab.venue import NODE_ID, Venue
from oms.messages import link
from oms.messages.commands import Login
from oms.messages.passwords import KEY_BYTES, SALT_BYTES
from oms.venue.node.serving.queries import CannotAnswer
from oms.venue.node.serving.rehearsals import Rehearsals
from oms.venue.node.serving.requests import find_outcome
from oms.wire.transport.keys import Role

# Every command requires --data. This value keeps it from using the venue in OMS_DATA.
NO_FOLDER: Final = "/an in-process market has no data directory"
# Fields that administrators fill at random. The log of a market is reproducible: they are zero.
_DRAWN: Final = {"salt": SALT_BYTES, "key_hash": KEY_BYTES, "verifier": KEY_BYTES}
_T = TypeVar("_T", bound=msgspec.Struct)


class InMemory:
    """Answers the requests that `NodeRequests` sends to nodes."""

    node_ids: Final = [NODE_ID]

    def __init__(self, venue: Venue) -> None:
        self._venue = venue
        # The process's memory is mostly the user's data, so it is no measure of the state.
        self._rehearsals = Rehearsals(venue.engine, state_bytes=lambda: 0)

    def ask(self, node_id: str, request: link.Request, answer: type[_T], timeout_s: float) -> _T:
        del node_id, timeout_s
        try:
            found = self._answer(request)
        except CannotAnswer as error:
            raise RequestRefused(str(error)) from error
        assert isinstance(found, answer), "each request has its answer"
        return found

    def _answer(self, request: link.Request) -> msgspec.Struct:
        if isinstance(request, link.RehearseCapacity):
            return self._rehearsals.answer(request)
        # Nothing can come between a read and a `SubmitOrder`, so its condition always holds.
        if not isinstance(request, link.Submit | link.SubmitOrder):
            return self._venue.queries.answer(request, Role.ADMIN)
        command = request.command
        if isinstance(command, Login):
            command = msgspec.structs.replace(command, nonce=self._venue.next_number())
        drawn = {name: bytes(size) for name, size in _DRAWN.items() if hasattr(command, name)}
        command = msgspec.structs.replace(command, **drawn)
        record = find_outcome(command, self._venue.administer(command))
        if not record:
            raise CannotAnswer("the command had no effect, because another administrator logged in")
        return link.Outcome(record)


class MarketHost:
    """The `oms.admin.performer.Host` of a market, with one session for all of its commands."""

    def __init__(self, venue: Venue, time_zone: str) -> None:
        self._time_zone = time_zone
        self._session = AdminSession(
            InMemory(venue),
            monotonic_ns=lambda: venue.now_ns,
            sleep=lambda seconds: venue.wait(round(seconds * 1e9)),
        )

    def session(self) -> AdminSession:
        return self._session

    def time_zone(self) -> str:
        return self._time_zone

    def has_groups(self) -> bool:
        return False  # A market in this process has no trading schedule.

    def api_secrets(self) -> None:
        """A market has no API keys, because it has no HTTP gateway."""

    def await_new_names(self) -> None:
        """A market's gateway receives a new name immediately."""

    def reset(self) -> None:
        raise CommandRejected(
            what="an in-process market cannot be reset",
            why="only a test venue with a data directory has a stored initial state",
            do="create a new Market, which takes a few milliseconds",
            read="docs/lab.md",
        )

    def run(self, *words: object) -> str:
        """Run a verb of `oms admin`; returns what it prints. Raises: SettingsError."""
        from oms.cli.admin import administrator as cli  # noqa: PLC0415 - it takes long

        for word in words:
            if isinstance(word, PriceUnits | QuantityUnits):
                raise InvalidArgument(
                    what=f"{word!r} counts units, which a command would read as a decimal number",
                    why="the arguments of a command are texts",
                    do="pass a decimal string such as `price.text`, or use `Market.administrator`",
                    read="docs/prices.md",
                )
        line = [str(word) for word in words]
        if line and not cli.asks_for_help(line):
            self._check_command(line[0])
        with cli.speaking_to(self):
            return cli.typed(NO_FOLDER, *line)

    def _check_command(self, name: str) -> None:
        """Reject a command that needs a venue's files or processes."""
        from oms.admin.operations import COMMANDS_OF_THE_HOST  # noqa: PLC0415 - it takes long

        if name == "reset":
            self.reset()
        if name in COMMANDS_OF_THE_HOST:
            raise CommandRejected(
                what=f"`oms admin {name}` is not available in an in-process market",
                why=f"The command requires a data directory. {COMMANDS_OF_THE_HOST[name]}",
                do="run it on a venue that `oms up` or the pytest fixture `venue` has started",
                read="docs/lab.md",
            )
