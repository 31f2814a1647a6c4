"""Carries out the controls of a test venue: list, kill and restart processes, inject faults, reset.

Called by `control_server.py`, on one thread and for one request at a time. A control returns only
when its effect holds. The exception is a restart of the gateway that carries the request, which
has to send its response first. The gateway has already checked the caller's role.
"""

import contextlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.session import AdminSession
from oms.errors import OutcomeUnknown, QuorateError
from oms.local.testvenue.counterparty_controls import BODIES, CounterpartyControls
from oms.local.testvenue.path_controls import PATH_CONTROLS, control_path
from oms.local.venue import LocalVenue
from oms.messages.directory_parts import SETTINGS
from oms.messages.link import GetDirectory
from oms.messages.views import Directory
from oms.testvenue.controls import LEADER, InjectedFault, Process, Processes, Reply, Request
from oms.testvenue.faults import client as provoke
from oms.testvenue.faults.kinds import FaultRequest

_ONLY_COUNTED: Final = "no fault was injected"


@dataclass(eq=False)
class _Refused(Exception):
    """Ends a control with an error code of the REST API."""

    code: str
    detail: str
    field: str = ""


class Controls:
    """The controls of the venue in `data`.

    `withheld` has the reason for each control that this venue does not offer. If it has "restart",
    a reset does not start stopped processes either.
    """

    def __init__(self, data: Path, withheld: Mapping[str, str]) -> None:
        self._data = data
        self._withheld = withheld
        self._controls: dict[str, Callable[[LocalVenue, Request], Reply]] = {
            "processes": _list,
            "reset": self._reset,
            "provoke": _provoke,
            "kill": _kill,
            "restart": _restart,
            **dict.fromkeys(BODIES, CounterpartyControls().carry_out),
            **dict.fromkeys(PATH_CONTROLS, control_path),
        }

    def carry_out(self, request: Request) -> Reply:
        if request.control in self._withheld:
            return Reply(code="NOT_OFFERED", detail=self._withheld[request.control])
        return self._run(self._controls[request.control], request)

    def finish(self, request: Request) -> Reply:
        """Carry out the restart that `carry_out` has deferred."""
        return self._run(lambda venue, _: _restart_now(venue, request.gateway), request)

    def _run(self, control: Callable[[LocalVenue, Request], Reply], request: Request) -> Reply:
        """The directory is read each time, because gateways can be added and nodes replaced."""
        try:
            with contextlib.closing(LocalVenue.open(self._data)) as venue:
                return control(venue, request)
        except _Refused as refused:
            return Reply(code=refused.code, detail=refused.detail, field=refused.field)
        except QuorateError as error:
            return Reply(code="CONTROL_FAILED", detail=f"{error.what}: {error.why}")

    def _reset(self, venue: LocalVenue, request: Request) -> Reply:
        if "restart" not in self._withheld and None in venue.pids().values():
            venue.start()
        provoke.cancel_all(venue.folder)
        venue.reset()
        seqs = [status.event_seq for status in venue.statuses().values() if status is not None]
        settings = GetDirectory(linearizable=True, wanted=SETTINGS)
        directory = AdminSession(venue.requests()).read(settings, Directory)
        return msgspec.structs.replace(
            _list(venue, request),
            event_seq=max(seqs, default=0),
            directory_version=directory.version,
        )


def _list(venue: LocalVenue, request: Request) -> Reply:
    processes = [_describe(venue, name) for name in venue.names]
    processes.sort(key=lambda process: (process.kind != "node", process.name))
    return _reply(Processes(processes=processes, leader=venue.leader(0), gateway=request.gateway))


def _provoke(venue: LocalVenue, request: Request) -> Reply:
    asked = request.fault
    assert asked is not None
    fault_request = FaultRequest(
        asked.user, asked.fault, asked.ms or 0, asked.reason or "",
        directory_version=request.directory_version, of=asked.of or "", rate=asked.rate or 0.0,
        seed=asked.seed or 0,
    )  # fmt: skip
    user = asked.user.strip().upper()
    carrier = request.gateway if user == request.user.upper() else ""
    try:
        if asked.count:
            provoke.check_count_request(venue.folder, fault_request, asked.gateway or "")
            count = provoke.times_happened(venue.folder, fault_request)
            return _reply(InjectedFault(user=user, gateway="", effect=_ONLY_COUNTED, count=count))
        gateway, effect = provoke.inject(venue.folder, fault_request, asked.gateway or "", carrier)
    except provoke.NotInjected as error:
        code = "WRONG_STATE" if error.is_temporary else "MALFORMED"
        raise _Refused(code, error.why, error.field) from None
    except OutcomeUnknown as error:
        raise _Refused("OUTCOME_UNKNOWN", f"{error.what}: {error.why}") from None
    return _reply(InjectedFault(user=user, gateway=gateway, effect=effect))


def _kill(venue: LocalVenue, request: Request) -> Reply:
    name = _find(venue, request.process)
    if name == request.gateway:
        detail = (
            f"{name} carries this request, so it could neither respond nor be started again;"
            " restart it instead, or send the request to another HTTP gateway"
        )
        raise _Refused("NOT_OFFERED", detail, "process")
    if not venue.kill(name):
        raise _Refused("WRONG_STATE", f"{name} is not running", "process")
    process = _describe(venue, name)
    if process.is_running:
        raise _Refused("CONTROL_FAILED", f"{name} is still running after SIGKILL")
    return _reply(process)


def _restart(venue: LocalVenue, request: Request) -> Reply:
    name = _find(venue, request.process)
    if name in venue.folder.kept_out:
        detail = f"{name} cannot be started: {venue.folder.kept_out[name]}"
        raise _Refused("WRONG_STATE", detail, "process")
    if name == request.gateway:
        return msgspec.structs.replace(_reply(_describe(venue, name)), is_deferred=True)
    return _restart_now(venue, name)


def _restart_now(venue: LocalVenue, name: str) -> Reply:
    venue.restart(name)
    if _has_majority(venue) and venue.leader() is None:
        detail = f"{name} was restarted, but no leader was elected in time"
        raise _Refused("CONTROL_FAILED", detail)
    return _reply(_describe(venue, name))


def _find(venue: LocalVenue, process: str) -> str:
    """The name of the process that a request means."""
    if process in venue.names:
        return process
    if process != LEADER:
        names = ", ".join(sorted(venue.names))
        detail = f"the venue has no process {process!r}; choose {LEADER} or one of {names}"
        raise _Refused("MALFORMED", detail, "process")
    leader = venue.leader() if _has_majority(venue) else None
    if leader is None:
        raise _Refused("WRONG_STATE", "there is no leader; restart a stopped node", "process")
    return leader


def _has_majority(venue: LocalVenue) -> bool:
    return 2 * len(venue.asked()) > len(venue.nodes)


def _describe(venue: LocalVenue, name: str) -> Process:
    kinds = {node.node_id: "node" for node in venue.nodes}
    kinds |= {gateway.name: gateway.protocol for gateway in venue.folder.venue.gateways}
    pid = venue.pids()[name]
    return Process(name=name, kind=kinds.get(name, name), is_running=pid is not None, pid=pid)


def _reply(result: msgspec.Struct) -> Reply:
    return Reply(result=msgspec.Raw(msgspec.json.encode(result)))
