"""The leader's queue: puts commands in order, stamps the time, packs entries and proposes them.

Called by ingress and requests (offer), by the loop (run) and by the replica (on_applied). Promises:
a bounded queue whose bound stops the reading of PULL, at most PIPELINE_ENTRIES_MAX entries on their
way, timestamps that only grow. A batch closes when the previous entry is committed or
PIPELINE_WAIT_NS old: an idle venue commits one order at once, a busy one a thousand together.
"""

from collections import deque
from collections.abc import Sequence
from itertools import islice
from typing import Final, Protocol

import msgspec

from oms.bounds import BATCH_COMMANDS_MAX, PUSH_COMMANDS_MAX, SEQUENCER_QUEUE_MAX
from oms.messages.admin_commands import StartDay
from oms.messages.commands import (
    Act,
    Command,
    Named,
    NewLink,
    NewOrder,
    RefusedRequest,
    ReplaceOrder,
    SessionMessage,
)
from oms.messages.reasons import RejectReason
from oms.messages.records import BATCH_HEADER
from oms.venue.node.engine import Engine
from oms.venue.plane.node import SequencerBase

_FULL: Final = int(RejectReason.STORAGE_FULL)


class Proposals(Protocol):
    """The two verbs of `ReplicatedLog` that the sequencer uses."""

    def propose(self, entry: bytes) -> bool:
        """Append as leader, or not."""

    def pending(self) -> int:
        """Entries on their way."""


def _refused(command: Command) -> Command:
    """What asks for more of the venue's storage gets its outcome, which is that; the rest passes:
    cancels, logins, logouts, and what administrators do.
    """
    match command:
        case NewOrder() | ReplaceOrder() if not command.refuse_reason:
            return msgspec.structs.replace(command, refuse_reason=_FULL)
        case Named(request=NewOrder() | ReplaceOrder() as request) if not request.refuse_reason:
            refused = msgspec.structs.replace(request, refuse_reason=_FULL)
            return msgspec.structs.replace(command, request=refused)
        case NewLink(orders=(first, *others)) if not first.refuse_reason:
            refused = msgspec.structs.replace(first, refuse_reason=_FULL)
            return msgspec.structs.replace(command, orders=(refused, *others))
        case SessionMessage():
            # It keeps its place among the session's commands, so that those behind it pass. A
            # request without a number is ignored: its gateway gets an outcome, the client nothing.
            return RefusedRequest(
                command.session_id, command.conn_epoch, command.client_seq, command.not_after_ns,
                user_ref_num=0, refuse_reason=_FULL,
            )  # fmt: skip
    return command


def _session_of(command: Command) -> int:
    return getattr(command, "session_id", 0)


def _starts_day(command: Command) -> bool:
    if isinstance(command, Act):
        return any(isinstance(one, StartDay) for one in command.commands)
    return isinstance(command, StartDay)


class Sequencer(SequencerBase):
    """Commands in, log entries out; only the leader's is ever used."""

    def __init__(self, engine: Engine, genesis: Sequence[bytes]) -> None:
        self._engine = engine
        self._genesis = genesis
        self._genesis_proposed = 0
        self._queue: deque[Command] = deque()
        self._queue_start = 0  # number of the queue's first command, counted from 0 for ever
        self._tokens: deque[tuple[int, int]] = deque()  # (command number, token of a submit)
        self._flying: deque[tuple[int, list[int]]] = deque()  # (entry timestamp, its tokens)
        # The start of a day waits here while orders expire, so that it holds up no other session.
        self._held: list[tuple[Command, int]] = []
        self._proof_token = 0  # goes with the next entry, whatever is in it
        self._last_timestamp_ns = 0
        self.is_squeezed = False  # the log lives on its reserve: no new orders
        self._is_refused = False  # the log took nothing at the last try (no room on its disk)

    # ---- in

    @property
    def room(self) -> int:
        """Commands that may still be put in line."""
        return SEQUENCER_QUEUE_MAX - len(self._queue)

    @property
    def has_room(self) -> bool:
        """Another PUSH frame fits; if not, PULL is not read."""
        return self.room >= PUSH_COMMANDS_MAX

    @property
    def queued(self) -> int:
        """Commands that wait for an entry."""
        return len(self._queue)

    @property
    def is_idle(self) -> bool:
        """Whether the next command that is offered meets the engine's present state."""
        is_in_flight = self._last_timestamp_ns > self._engine.last_timestamp_ns
        return not (self._queue or self._held or is_in_flight or self._engine.is_work_pending)

    def offer(self, commands: Sequence[Command]) -> None:
        """Put a gateway's commands in line; the caller has asked for room."""
        self._queue.extend(commands)

    def offer_own(self, command: Command) -> None:
        """Put the leader's own command in line (GatewayLost)."""
        self._queue.append(command)

    def offer_submit(self, command: Command, token: int) -> None:
        """Put an administrator's command in line; `on_applied` will name its token."""
        is_behind_start = any(_session_of(one) == _session_of(command) for one, _ in self._held)
        if is_behind_start or (_starts_day(command) and self._engine.is_day_ending):
            self._held.append((command, token))
            return
        self._tokens.append((self._queue_start + len(self._queue), token))
        self._queue.append(command)

    @property
    def proof_token(self) -> int:
        """Token that `offer_proof` left and no entry has taken yet; 0: none."""
        return self._proof_token

    def offer_proof(self, token: int) -> None:
        """Propose an entry from now on, an empty one if need be; `on_applied` names the token."""
        self._proof_token = token

    # ---- out

    def wait_ns(self, log: Proposals, now_ns: int) -> int | None:
        """Return the time until the next proposal, or None if there is nothing to propose.

        After a refusal, the result is None too, and the log's deadlines decide when to try again.
        """
        if self._is_refused or not self.has_work(log, now_ns):
            return None
        return self._wait_ns(log.pending(), now_ns)

    @property
    def is_plain(self) -> bool:
        """Whether only commands need entries, and the log accepted the last proposal."""
        is_wanted = self._proof_token or not self.is_genesis_done or self._engine.is_work_pending
        return not (is_wanted or self._held or self._is_refused)

    @property
    def next_due_ns(self) -> int:
        """When an entry is wanted although nothing else comes, log time; 0: never."""
        return self._engine.next_due_ns

    def start_leading(self, entries_applied: int) -> None:
        """A new term: `entries_applied` entries are known to be in the log."""
        self.clear()
        self._genesis_proposed = min(entries_applied, len(self._genesis))

    def clear(self) -> None:
        """Forget what is queued; gateways push it again to whoever leads."""
        self._queue_start += len(self._queue)
        self._queue.clear()
        self._tokens.clear()
        self._held.clear()
        self._flying.clear()
        self._proof_token = 0

    @property
    def is_genesis_done(self) -> bool:
        """Every genesis entry was proposed; commands may follow."""
        return self._genesis_proposed >= len(self._genesis)

    def run(self, log: Proposals, now_ns: int) -> int:
        """Propose while there is something and the log has room. Returns entries proposed."""
        proposed = 0
        self._is_refused = False
        if self._may_release:
            held, self._held = self._held, []
            for command, token in held:
                self.offer_submit(command, token)
        while not self._wait_ns(log.pending(), now_ns) and self.has_work(log, now_ns):
            if not self._propose_next(log, now_ns):
                self._is_refused = not (self._must_drain and log.pending())
                break
            proposed += 1
        return proposed

    @property
    def _may_release(self) -> bool:
        return bool(self._held) and not self._engine.is_day_ending

    def has_work(self, log: Proposals, now_ns: int) -> bool:
        """A genesis entry, commands, reads that want a proof, work or an expiry without them."""
        if self._queue or self._proof_token or self._may_release or not self.is_genesis_done:
            return True
        is_due = 0 < self._engine.next_due_ns <= now_ns
        return (self._engine.is_work_pending or is_due) and log.pending() == 0

    def _propose_next(self, log: Proposals, now_ns: int) -> bool:
        if not self.is_genesis_done:
            self._must_drain = True
            is_taken = log.propose(self._genesis[self._genesis_proposed])
            self._genesis_proposed += is_taken
            return is_taken
        if self._engine.is_work_pending and self._is_day_start_next():
            return self._propose_empty(log, now_ns)
        return self._propose_batch(log, now_ns)

    def _is_day_start_next(self) -> bool:
        """Whether the next batch may start a day, which waits for the engine's pending work.

        The engine rejects the command while the previous day's orders are expiring. If the expiry
        ended in the command's own entry, its last events would be stored with the new day.
        """
        return any(map(_starts_day, islice(self._queue, BATCH_COMMANDS_MAX)))

    def _propose_empty(self, log: Proposals, now_ns: int) -> bool:
        waiting, self._queue = self._queue, deque()
        try:
            return self._propose_batch(log, now_ns)
        finally:
            self._queue = waiting

    def _refused(self, commands: list[Command]) -> list[Command]:
        return [_refused(command) for command in commands]

    def _note_tokens(self, timestamp_ns: int) -> None:
        """Record which submits and which proof the entry with this timestamp carries."""
        tokens: list[int] = []
        while self._tokens and self._tokens[0][0] < self._queue_start:
            tokens.append(self._tokens.popleft()[1])
        if self._proof_token:
            tokens.append(self._proof_token)
            self._proof_token = 0
        if tokens:
            self._flying.append((timestamp_ns, tokens))

    # ---- back

    def on_applied(self, entry: bytes) -> list[int]:
        """Tokens of this applied entry, which is recognized by its timestamp."""
        timestamp_ns = BATCH_HEADER.unpack_from(entry)[4]
        if self._flying and self._flying[0][0] == timestamp_ns:
            return self._flying.popleft()[1]
        return []
