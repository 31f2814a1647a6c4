"""The base classes of administrative operations and queries.

An operation is defined once. The command line, the Python API, the REST routes and the console's
forms are derived from that definition. Whoever performs an operation takes these steps:

1. `fields.parse` validates the input and returns the operation.
2. `prepare` does the slow and random work, such as hashing a password. It needs no venue.
3. `wanted` selects the rows of the directory that are needed, and the caller fetches them.
4. `reads` lists the views that are needed besides the directory, and the caller fetches them.
5. `plan` turns these `Facts` into commands and a result. It is pure, so it can be repeated.
6. The caller sends the commands in order, and stops at the first one that is rejected.

If step 4 or 5 raises InvalidField, the caller repeats both with the whole directory, so that the
error can suggest other names. A query has the steps 1, 3 and 4, and then `answer`.
"""

import enum
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Annotated, ClassVar, NamedTuple

import msgspec
from msgspec import Meta

from oms.admin.invalid import wrong
from oms.admin.names import Names
from oms.admin.refused_commands import field_of, unfit
from oms.admin.wanted import rows_named_by
from oms.messages import link, views
from oms.messages.admin_commands import AdminCommand
from oms.messages.directory_parts import RowSelection
from oms.messages.views import Directory


class Role(enum.IntEnum):
    """The least role that can use an operation or query, in ascending order of rights."""

    AUDITOR = 1
    RISK = 2
    ADMIN = 3
    OWNER = 4  # The holder of the venue's key. No user of a gateway has this role.


@dataclass(frozen=True, slots=True, kw_only=True)
class About:
    """The facts about an operation or query other than its fields.

    Attributes:
        name: The last segment of the URL. With underscores, it is the name of the Python method.
        words: The words after `oms admin`, separated by spaces.
        group: The heading under which the console and the manual list it.
        arguments: The fields that are positional, in order. The other fields are options.
        role: The least role that can use it. The engine checks each command as well.
        is_destructive: Whether a user interface should ask for confirmation.
        withdraws_by: The field whose negative values need a confirmation as well.
        local_only: Why gateways do not offer it. It is empty if they do.
    """

    name: str
    words: str
    group: str
    arguments: tuple[str, ...] = ()
    role: Role = Role.ADMIN
    is_destructive: bool = False
    withdraws_by: str = ""
    local_only: str = ""

    @property
    def is_remote(self) -> bool:
        """Whether gateways offer it."""
        return not self.local_only


class Result(msgspec.Struct, frozen=True, kw_only=True):
    """The result of an administrative operation.

    Attributes:
        message: What was done, as the command line prints it.
        notes: Further remarks for the administrator.
        event_seq: The sequence number of an event that records the operation.
    """

    message: Annotated[str, Meta(description="What was done.")] = ""
    notes: Annotated[tuple[str, ...], Meta(description="Further remarks.")] = ()
    event_seq: Annotated[int, Meta(description="The number of an event that records it.")] = 0


class Step(NamedTuple):
    """Commands that belong together, and the sentence that reports them."""

    commands: Sequence[AdminCommand]
    sentence: str


@dataclass(frozen=True, slots=True)
class Plan[R: Result]:
    """The commands of an operation, and its result once all of them are applied."""

    steps: Sequence[Step]
    details: R  # The result without its message.

    def __post_init__(self) -> None:
        """Reject a number that does not fit its command, before any command is sent."""
        for command in self.commands:
            if name := unfit(command):
                raise wrong(
                    f"cannot send the command {type(command).__name__}",
                    f"{name.replace('_', ' ')}: the number is out of range",
                    field_of(name),
                )

    @property
    def commands(self) -> list[AdminCommand]:
        return [command for step in self.steps for command in step.commands]

    @property
    def sentence(self) -> str:
        return "; ".join(step.sentence for step in self.steps)

    def result(self, event_seq: int, notes: Sequence[str] = ()) -> R:
        """Return the result. `notes` are those that only the engine's answers could give."""
        all_notes = (*notes, *self.details.notes)
        return msgspec.structs.replace(
            self.details, message=self.sentence, notes=all_notes, event_seq=event_seq
        )


def one_step(sentence: str, *commands: AdminCommand, notes: Sequence[str] = ()) -> Plan[Result]:
    """Return the plan of an operation that has one step and no result of its own."""
    return Plan([Step(commands, sentence)], Result(notes=tuple(filter(None, notes))))


class Hash(NamedTuple):
    """A password's salt and scrypt hash."""

    salt: bytes
    verifier: bytes


@dataclass(frozen=True, slots=True)
class Prepared:
    """The outcome of `Operation.prepare`. Its secrets are never printed."""

    secret: str = field(default="", repr=False)  # A password, or the ID of an API key.
    ouch_hash: Hash = field(default=Hash(b"", b""), repr=False)  # This hash ignores case.
    exact_hash: Hash = field(default=Hash(b"", b""), repr=False)


class ApiSecrets(NamedTuple):
    """The venue's newest secret for API keys, as `oms.wire.transport.keys` provides it."""

    number: bytes
    derive: Callable[[int, str], str]  # From a user ID and a key ID, it returns the key's secret.


StateView = (
    views.Directory | views.AccountView | views.BookView | views.Totals | link.Orders | link.Usage
)


class Read(NamedTuple):
    """A read of a node's state, and the type of its response."""

    request: link.Read
    answer: type[StateView]


@dataclass(frozen=True, slots=True)
class Facts:
    """Everything that a plan or an answer depends on.

    Attributes:
        directory: The venue's directory, with at least the rows that `wanted` selects.
        answers: The responses to the requests of `reads`, in the same order.
        prepared: The outcome of `prepare`.
        now_ns: The present time. Only `start-day` uses it.
        time_zone: The venue's time zone. Only `start-day` uses it.
        api_secrets: Only `add-api-key` uses it, and is rejected without it.
        has_groups: Whether the trading schedule in force has groups. Only `set-phase` uses it.
    """

    directory: Directory
    answers: Sequence[msgspec.Struct] = ()
    prepared: Prepared = Prepared()
    now_ns: int = 0
    time_zone: str = "UTC"
    api_secrets: ApiSecrets | None = None
    has_groups: bool = False

    @property
    def names(self) -> Names:
        return Names(self.directory)

    def views[V: msgspec.Struct](self, kind: type[V]) -> list[V]:
        """Return the responses of one type."""
        return [answer for answer in self.answers if isinstance(answer, kind)]


class Definition(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The input of an operation or query. The subclass's docstring is its help text."""

    about: ClassVar[About]

    def __repr__(self) -> str:
        """Show the fields without their values, one of which may be a secret."""
        return f"<{type(self).__name__} with {', '.join(self.__struct_fields__) or 'no fields'}>"

    def wanted(self) -> RowSelection | None:
        """Select the rows of the directory that are needed. None selects the whole directory."""
        return rows_named_by(self)

    def reads(self, names: Names) -> Sequence[Read]:
        """Return the requests that are needed besides the directory. Raises: InvalidField."""
        del names
        return ()


class Operation[R: Result](Definition, frozen=True, kw_only=True):
    """An operation that changes the venue. Its type parameter is the type of its result."""

    is_slow: ClassVar[bool] = False  # Whether `prepare` must be kept off an event loop.

    def prepare(self) -> Prepared:
        """Do the slow and random work, once for any number of plans. Raises: InvalidField."""
        return Prepared()

    def plan(self, facts: Facts) -> Plan[R]:
        """Return the commands and the result. Raises: InvalidField, CommandRejected."""
        raise NotImplementedError


class Query[A](Definition, frozen=True, kw_only=True):
    """A query that changes nothing. Its type parameter is the type of its answer."""

    def answer(self, facts: Facts) -> A:
        """Return the answer, which contains no credentials. Raises: InvalidField."""
        raise NotImplementedError
