"""The messages between an HTTP gateway and the control process of a test venue.

They travel over a Unix socket in the venue's directory, which only its owner can enter. The control
process sends GREETING, the gateway sends one `Request` and the process sends one `Reply`, each as a
line. A request is sent only after the greeting, so a connection that fails earlier has had no
effect. The bodies of the routes under `/v1/test` are defined here too.
"""

from typing import Annotated, Final, Literal

import msgspec
from msgspec import Meta

from oms.testvenue.faults.kinds import MS_MAX, SEED_MAX

SOCKET: Final = "control.sock"  # in the directory of the pid files
LEADER: Final = "leader"  # stands for the name of the node that leads
NULL: Final = msgspec.Raw(b"null")

Control = Literal[
    "processes", "reset", "provoke", "kill", "restart", "demo-audit", "demo-kill", "demo-last-kill",
    "counterparty-fill", "counterparty-cancel", "counterparty-bust", "counterparty-reject",
    "counterparty-quote", "counterparty-withdraw",
    "path-start", "path-list", "path-get", "path-cancel",
]  # fmt: skip
FaultName = Literal[
    "late", "lost", "half", "cut", "stall", "refuse", "unknown", "gap", "twice", "again", "garbled",
    "pending", "logout", "drop-event", "depth-gap", "rate-limit", "none",
]  # fmt: skip
_Name = Annotated[str, Meta(min_length=1, max_length=64)]


class FaultRequest(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """A fault to inject into one user's connection."""

    user: _Name
    fault: FaultName
    ms: Annotated[int, Meta(ge=1, le=MS_MAX)] | None = None
    reason: _Name | None = None
    gateway: _Name | None = None
    of: Literal["order", "cancel", "replace", "read", "stream", "balance", "market"] | None = None
    rate: Annotated[float, Meta(gt=0, le=1)] | None = None
    seed: Annotated[int, Meta(ge=0, le=SEED_MAX)] | None = None
    count: bool = False


class InjectedFault(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A fault that has occurred, or that waits for the user's next response or order."""

    user: str
    gateway: str
    effect: str
    count: int | None = None


class ProcessRequest(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The process to kill or restart."""

    process: _Name


class Process(msgspec.Struct, frozen=True, kw_only=True):
    """A process of the venue."""

    name: str
    kind: str
    is_running: bool
    pid: int | None


class Processes(msgspec.Struct, frozen=True, kw_only=True):
    """The venue's processes and its leader."""

    processes: list[Process]
    leader: str | None
    gateway: str


class Request(msgspec.Struct, frozen=True, kw_only=True):
    """A control that a gateway requests for an authenticated user."""

    control: Control
    gateway: str = ""  # the gateway that carries the request
    user: str = ""  # the caller
    directory_version: int = 0  # as known to that gateway
    begin_within_ms: int = 0  # how long the request may wait for earlier controls
    process: str = ""
    fault: FaultRequest | None = None
    body: msgspec.Raw = NULL  # The JSON body of a request for the counterparty or a price path.
    path_id: int = 0


class Reply(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a control as JSON, or an error code of the REST API with its explanation."""

    result: msgspec.Raw = NULL
    event_seq: int = 0  # A gateway shows the effect when it has this event and this directory.
    directory_version: int = 0
    is_deferred: bool = False  # The control begins when the gateway closes the connection.
    code: str = ""
    detail: str = ""
    field: str = ""  # the field of the request's body that the error is about
    reason: str = ""  # The cause for which the counterparty or a price path was rejected.
