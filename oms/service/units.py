"""The files with which systemd runs a venue: its units, and the user of its processes."""

import re
from collections.abc import Sequence
from typing import Final, NamedTuple

from oms.datadir.processes import COMPANIONS, HISTORY, TIMETABLE
from oms.datadir.programs import PROGRAMS

USER: Final = "quorate"
TARGET: Final = "quorate.target"
UNIT_FOLDER: Final = "etc/systemd/system"
TARGET_FILE: Final = f"{UNIT_FOLDER}/{TARGET}"
# A target starts after its services, so it stops before them. A slice stops after its services.
SLICE: Final = "system-quorate.slice"


def unit_of(name: str, kind: str = "") -> str:
    """The unit's name: of a node or gateway (`kind`), or of a single process with this name."""
    return f"quorate-{kind}@{name}.service" if kind else f"quorate-{name}.service"


NODE_UNIT: Final = f"{UNIT_FOLDER}/{unit_of('', 'node')}"  # of all nodes
TIMETABLE_UNIT: Final = f"{UNIT_FOLDER}/{unit_of(TIMETABLE)}"
RETRY_UNIT: Final = f"{UNIT_FOLDER}/{unit_of('', 'retry')}"
EXPORT: Final = unit_of("export")
EXPORT_PASSWORDS: Final = "/etc/quorate/pgpass"
OPERATORS_COMPANIONS: Final = (TIMETABLE, HISTORY)  # They can run in an operator's directory.
# systemd removes double quotes and backslashes, and expands ${NAME} and $$ even within a word.
_SPECIAL: Final = re.compile(r'["\\]|\$[{$]')
_SIGNATURE: Final = re.compile(
    r'^Description=Quorate\b| -m oms\.service\.main |"Quorate matching venue"', re.MULTILINE
)


class Place(NamedTuple):
    """The Python interpreter that has the program, and the venue's folder."""

    python: str
    data: str


def files(place: Place, wanted: Sequence[str]) -> dict[str, str]:
    """The files by path below the root folder. `wanted`: units that start with the machine. Without
    the timetable among them the units of an operator's folder are left as they are.
    """
    made = {
        TARGET_FILE: target(wanted),
        NODE_UNIT: _service_unit(place, "%i", what="node %i", more=_WATCHED + _FIRST),
        f"{UNIT_FOLDER}/{unit_of('', 'gateway')}": _service_unit(
            place, "%i", what="gateway %i", more=_WATCHED + _OUTLIVES_CHILD
        ),
        **{f"{UNIT_FOLDER}/{unit_of(name)}": _companion_unit(place, name) for name in COMPANIONS},
        RETRY_UNIT: _RETRY,
        "etc/sysusers.d/quorate.conf": f'u {USER} - "Quorate matching venue"\n',
    }
    if unit_of(TIMETABLE) not in wanted:
        for name in OPERATORS_COMPANIONS:
            del made[f"{UNIT_FOLDER}/{unit_of(name)}"]
    return made


def operators_files(place: Place, owner: str) -> dict[str, str]:
    """The units of an operator's folder, whose processes run as its owner."""
    return {
        f"{UNIT_FOLDER}/{unit_of(name)}": _independent(_companion_unit(place, name), owner)
        for name in OPERATORS_COMPANIONS
    } | {RETRY_UNIT: _RETRY}


def export_files(place: Place, owner: str | None, options: Sequence[str]) -> dict[str, str]:
    """The unit that runs `oms report export --follow` with further options.

    `owner` is that of an operator's directory, or None for the venue's own user.
    """
    program = f"{quoted(place.python)} -P -m oms.cli.main report export --follow"
    text = _SERVICE.format(
        what="export to PostgreSQL",
        more=f"{_UNWATCHED}Nice=10\nEnvironment=PGPASSFILE={EXPORT_PASSWORDS}\n",
        user=USER,
        target=TARGET,
        slice=SLICE,
        command=f"{program} --data {quoted(place.data)} {' '.join(map(_argument, options))}",
        data=quoted(place.data),
    )
    # The exporter exits only if an operator must act, and resumes once that has happened.
    text = text.replace("RestartSec=1\n", "RestartSec=10\n")
    return {f"{UNIT_FOLDER}/{EXPORT}": _independent(text, owner), RETRY_UNIT: _RETRY}


def _independent(unit: str, owner: str | None) -> str:
    """Change a unit so that it starts without the venue's target, and runs as `owner` if given."""
    unit = unit.replace(f"PartOf={TARGET}\n", "").replace(f"Slice={SLICE}\n", "")
    if owner is not None:
        unit = unit.replace(f"User={USER}\nGroup={USER}\n", f"User={owner.replace('%', '%%')}\n")
        unit = unit.replace("ProtectHome=yes\n", "ProtectHome=read-only\n")
    return f"{unit}\n[Install]\nWantedBy=multi-user.target\n"


def _argument(text: str) -> str:
    """Quote any text as one argument of a command line (systemd.service(5))."""
    escaped = re.sub(r'["\\\x00-\x1f]', lambda found: f"\\x{ord(found[0]):02x}", text)
    return '"' + escaped.replace("%", "%%").replace("$", "$$") + '"'


def target(wanted: Sequence[str]) -> str:
    return _TARGET.format(wants=" ".join(wanted))


def _companion_unit(place: Place, name: str) -> str:
    more = _WATCHED_RARELY if name == TIMETABLE else _UNWATCHED
    return _service_unit(place, name, what=name, more=more)


def _service_unit(place: Place, name: str, *, what: str, more: str) -> str:
    program = f"{quoted(place.python)} -P -m {PROGRAMS['service']}"
    return _SERVICE.format(
        what=what,
        more=more,
        user=USER,
        target=TARGET,
        slice=SLICE,
        command=f"{program} --data {quoted(place.data)} {name}",
        data=quoted(place.data),
    )


def is_generated(text: str) -> bool:
    """Whether the text is one of these files, as any release wrote it, with or without edits."""
    return _SIGNATURE.search(text) is not None


def data_of(unit: str) -> str | None:
    found = re.search(r' --data (?:"([^"]+)"|(\S+)) ', unit)
    return None if found is None else (found[1] or found[2]).replace("%%", "%")


def python_of(unit: str) -> str | None:
    """Return the interpreter that a unit of any release runs, or None for any other unit."""
    found = re.search(r'^ExecStart=(?:"([^"]+)"|(\S+)) (?:-P )?-m oms\.', unit, re.MULTILINE)
    return None if found is None else (found[1] or found[2]).replace("%%", "%")


def quoted(path: str) -> str:
    escaped = path.replace("%", "%%")
    return f'"{escaped}"' if " " in path or "'" in path else escaped


def unusable_part(path: str, *, is_program: bool) -> str:
    """Return characters of the path that a unit cannot contain, or "" if there are none."""
    if found := _SPECIAL.search(path):
        return found[0]
    if is_program and "'" in path:  # systemd rejects such an executable even if it is quoted.
        return "'"
    return next((character for character in path if not character.isprintable()), "")


_TARGET: Final = """\
[Unit]
Description=Quorate, a stock matching venue
Wants={wants}

[Install]
WantedBy=multi-user.target
"""

# If the mount of the data directory fails, systemd leaves a service inactive and ignores Restart=.
# Dropping RequiresMountsFor= instead would run whatever files lie below the mount point.
_RETRY: Final = f"""\
[Unit]
Description=Quorate, starts %i when its volume is available
PartOf=%i {TARGET}
StartLimitIntervalSec=0

[Service]
# A service whose own process has failed is not inactive, and follows its own Restart=.
ExecCondition=/bin/sh -c 'systemctl is-active %i | grep -qx inactive'
ExecStart=systemctl start %i
Restart=on-failure
RestartSec=5
"""

# Nodes and gateways say that they are ready, and then that they live. Any file operation can block
# their loops, so the watchdog's timeout is longer than a disk's stall of a minute.
_WATCHED: Final = """\
Type=notify
WatchdogSec=90
"""

# Between two attempts at a venue that does not answer it sleeps for half a minute.
_WATCHED_RARELY: Final = """\
Type=notify
WatchdogSec=120
"""

# A long log keeps it busy for minutes, and nobody waits for it.
_UNWATCHED: Final = """\
Type=exec
"""

# Without a majority of its nodes the venue stands: other programs give way first.
_FIRST: Final = """\
OOMScoreAdjust=-900
"""

# A gateway continues if the kernel kills its reporting process for lack of memory.
_OUTLIVES_CHILD: Final = """\
OOMPolicy=continue
"""

# Nobody comes after anybody: gateways would wait for the last node, though two of three are enough.
_SERVICE: Final = """\
[Unit]
Description=Quorate {what}
After=network-online.target time-sync.target
Wants=network-online.target
PartOf={target}
RequiresMountsFor={data}
OnFailure=quorate-retry@%n.service
StartLimitIntervalSec=0

[Service]
ExecStart={command}
{more}Restart=on-failure
RestartSec=1
# Its settings cannot be used: another start would say the same.
RestartPreventExitStatus=78
# SIGHUP can end a process that has only just started, and does not count as a failure.
RestartForceExitStatus=SIGHUP
# Output without a priority of its own, such as a traceback, reports a failure.
SyslogLevel=err
Slice={slice}
TimeoutStopSec=90
# A node that is asked to stop lets its snapshot's writer finish.
KillMode=mixed
User={user}
Group={user}
UMask=0077
LimitNOFILE=65536
ReadWritePaths={data}
NoNewPrivileges=yes
CapabilityBoundingSet=
ProtectSystem=strict
ProtectHome=yes
PrivateTmp=yes
PrivateDevices=yes
PrivateUsers=yes
PrivateMounts=yes
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectKernelLogs=yes
ProtectControlGroups=yes
ProtectClock=yes
ProtectHostname=yes
ProtectProc=invisible
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
MemoryDenyWriteExecute=yes
RemoveIPC=yes
# libzmq looks at the machine's interfaces before it binds.
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
SystemCallArchitectures=native
# numpy's library places memory, and threads choose their cores: what belongs to @resources stays.
SystemCallFilter=@system-service
SystemCallFilter=~@privileged
SystemCallErrorNumber=EPERM
"""
