"""A venue with the sessions that public FIX scripts speak to, and those scripts played against it.

Called by scripts/fix_acceptance and by tests/integration/test_fix_acceptance.py. The venue is real,
with one node. Its users come by administrator's commands, because a session of a script has an
empty password, which no configuration may say. The player and the scripts are in
tests/fix_acceptance.
"""

import argparse
import json
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import asdict, replace
from pathlib import Path
from typing import Final

import msgspec

from oms.admin.genesis import OWN_ACCOUNT, add_user
from oms.admin.samples import random_password
from oms.admin.session import AdminSession
from oms.config import (
    AccountConfig,
    CapacityConfig,
    GatewaySettings,
    InstrumentConfig,
    UserConfig,
    VenueConfig,
    load,
)
from oms.config.timeouts import TEST_ELECTION_TIMEOUT_MS
from oms.datadir.folder import to_toml
from oms.datadir.guardian import guarded_folder
from oms.local.venue import LocalVenue
from oms.messages import admin_commands as ac
from oms.messages.enums import Protocol, SessionOption, SessionSetting
from tests.fix_acceptance.comparison import Rules
from tests.fix_acceptance.player import Result, play

COMP_ID: Final = "ISLD"
VERSIONS: Final = ("FIX42", "FIX44", "FIX50SP2")
_DEFAULT_VERSION: Final = "FIX44"  # for a directory whose name is not a version
_SCRIPTS: Final = Path(__file__).parents[1] / "fix_acceptance"
BUNDLED_SCRIPTS: Final = (_SCRIPTS / "quickfix", _SCRIPTS / "regressions")

# QuickFIX's scripts expect the acceptor to echo each order, and they expect QuickFIX's Text (58).
QUICKFIX_RULES: Final = Rules(
    ignored_tags=frozenset({58}), extra_tags=frozenset({371}), accepts_report_for_echo=True
)
OWN_RULES: Final = Rules(ignored_tags=frozenset({122}), allows_any_extra_tag=True)
_PAUSE_S: Final = 0.05  # between scripts, so that the gateway notices the closed connection

# Scripts that wait for heartbeats; each is played in a session of its own, beside the others.
SLOW: Final = ("4a_NoDataSentDuringHeartBtInt", "6_SendTestRequest")

# The reason for each waiver, by the script's name, or by its version and name.
WAIVERS: Final = {
    "19a_PossResendMessageThatHAsAlreadyBeenSent": (
        "The script expects no answer to a repeated order. The venue reports the order's status."
    ),
    "21_RepeatingGroupSpecifierWithValueOfZero": (
        "The script expects an echo of a SecurityDefinition, which the venue does not support."
    ),
    "8_OnlyAdminMessages": (
        "The script expects an answer to a ResendRequest whose own MsgSeqNum is too low."
        " The venue logs the session out."
    ),
    "FIX50SP2/2r_UnregisteredMsgType": (
        "The script expects DefaultApplVerID (1137) in a BusinessMessageReject."
        " FIX 5.0 SP2 does not allow that field there."
    ),
}

# These scripts log on with MsgSeqNum 1 several times, which a default session rejects as too low.
NEED_RESETS: Final = (
    "2i_BeginStringValueUnexpected",
    "2k_CompIDDoesNotMatchProfile",
    "2o_SendingTimeValueOutOfRange",
)

_CALLED: Final = ("INTC", "MSFT", "CDG", "IVP", "TBS", "WLRI")  # market orders get one report
_TRADED: Final = ("ALDER", "BIRCH")
_SUFFIXES: Final = tuple(version.removeprefix("FIX") for version in VERSIONS)
_FIRST_ID: Final = 100  # of users and sessions: those of the configuration are below


def _config() -> VenueConfig:
    in_call = [
        InstrumentConfig(symbol=symbol, reference_price="100.00", phase="OPENING_AUCTION")
        for symbol in _CALLED
    ]
    firms = ["TW", "PX", "CO"]
    return VenueConfig(
        instruments=[*in_call, *(InstrumentConfig(symbol=symbol) for symbol in _TRADED)],
        participants=["SCRIPTS"],
        accounts=[
            AccountConfig(
                firm=firm, participant="SCRIPTS", cash="100000000000", all_shares=1_000_000_000
            )
            for firm in firms
        ],
        users=[
            UserConfig(
                name=firm, participant="SCRIPTS", password=random_password(), accounts=[firm]
            )
            for firm in firms
        ],
        capacity=CapacityConfig(
            orders_max=1 << 14, instruments_max=16, participants_max=16, accounts_max=16,
            users_max=64, sessions_max=512, positions_max=1_024,
        ),
    )  # fmt: skip


def _sessions() -> Iterator[tuple[str, str, int, int]]:
    """(user, password, account_id, settings)."""
    anew = int(SessionSetting.NUMBERS_BEGIN_AT_LOGON)
    for suffix in _SUFFIXES:
        yield f"TW{suffix}", "", 1, anew
        yield f"DF{suffix}", "", 1, 0
        yield f"PX{suffix}", "", 2, anew
        yield f"CO{suffix}", f"secret{suffix}", 3, 0
        for number, _ in enumerate(SLOW):
            yield f"S{number}{suffix}", "", 1, anew


def _add_sessions(venue: LocalVenue) -> None:
    admin = AdminSession(venue.requests())
    users = len(_config().users) + 1
    for number, (name, password, account_id, settings) in enumerate(_sessions(), 1):
        user_id, session_id = users + number, 2 * users - 1 + number
        unsigned = (0, 0, 0, 0)
        admin.execute(add_user(name, password, user_id, 2))
        admin.execute(
            ac.OpenSession(
                *unsigned, session_id, user_id, account_id, Protocol.FIX,
                SessionOption.NUMBERS_LOGINS, settings=settings,
            )
        )  # fmt: skip
        admin.execute(ac.Grant(*unsigned, user_id, account_id, OWN_ACCOUNT))


@contextmanager
def acceptance_venue() -> Iterator[tuple[LocalVenue, int]]:
    """The venue, and the port of its FIX gateway."""
    with guarded_folder() as folder:
        venue = LocalVenue.format(
            folder / "venue",
            msgspec.structs.replace(_config(), timetable="manual"),
            node_count=1,
            others=("fix",),
            is_test=True,
            election_timeout_ms=TEST_ELECTION_TIMEOUT_MS,
        )
        path = venue.folder.gateway_settings("f1")
        settings = msgspec.structs.replace(load(path, GatewaySettings), comp_id=COMP_ID)
        path.write_text(to_toml(settings), encoding="utf-8")
        with venue:
            venue.start()
            _add_sessions(venue)
            [(_, port)] = venue.addresses_of("fix")
            yield venue, port


def script_folders(defs: Path, versions: Sequence[str]) -> list[tuple[str, Path]]:
    """(version, folder) where there are scripts: in a folder for each version, or in `defs`."""
    if any(defs.glob("*.def")):
        name = defs.name.upper()
        return [(name if name in VERSIONS else _DEFAULT_VERSION, defs)]
    folders = [(version, defs / version.lower()) for version in versions]
    return [(version, folder) for version, folder in folders if any(folder.glob("*.def"))]


def _rules(folder: Path) -> Rules:
    """QuickFIX's scripts separate fields with SOH, and this project's scripts with `|`."""
    has_soh = any(b"\x01" in path.read_bytes() for path in folder.glob("*.def"))
    return QUICKFIX_RULES if has_soh else OWN_RULES


def play_all(port: int, folders: Sequence[tuple[str, Path]]) -> list[Result]:
    """Run every script in the folders. Scripts that share a session run one after the other."""
    queues: dict[tuple[str, str | None], list[tuple[Path, Rules]]] = {}  # by version and CompID
    for version, folder in folders:
        rules = _rules(folder)
        for path in sorted(folder.glob("*.def")):
            suffix = version.removeprefix("FIX")
            comp_id = f"S{SLOW.index(path.stem)}{suffix}" if path.stem in SLOW else None
            queues.setdefault((version, comp_id), []).append((path, rules))

    def play_queue(session: tuple[str, str | None]) -> list[Result]:
        version, comp_id = session
        results = []
        for path, rules in queues[session]:
            results.append(play(path, version, port, rules, comp_id))
            time.sleep(_PAUSE_S)
        return results

    with ThreadPoolExecutor(len(queues)) as pool:
        return [result for results in pool.map(play_queue, queues) for result in results]


def play_on_default_sessions(
    venue: LocalVenue, port: int, folders: Sequence[tuple[str, Path]]
) -> list[Result]:
    """Run each of QuickFIX's scripts on a new session without any option."""
    scripts = [
        (version, path)
        for version, folder in folders
        if _rules(folder) is QUICKFIX_RULES
        for path in sorted(folder.glob("*.def"))
        if path.stem not in NEED_RESETS
    ]
    queues: dict[tuple[str, str], list[tuple[Path, str]]] = {}
    for number, (version, path) in enumerate(scripts):
        suffix = version.removeprefix("FIX")
        comp_id = f"D{number:0{len(suffix) + 1}}"  # Its length is that of the script's CompID.
        venue.administrator.add_session(f"DF{suffix}", name=comp_id, account="TW")
        queue = path.stem if path.stem in SLOW else ""
        queues.setdefault((version, queue), []).append((path, comp_id))

    def play_queue(key: tuple[str, str]) -> list[Result]:
        results = (play(path, key[0], port, QUICKFIX_RULES, name) for path, name in queues[key])
        return [
            replace(one, reason=one.reason and f"default session: {one.reason}") for one in results
        ]

    with ThreadPoolExecutor(len(queues) or 1) as pool:
        return [result for results in pool.map(play_queue, queues) for result in results]


def play_both_ways(folders: Sequence[tuple[str, Path]]) -> tuple[list[Result], list[Result]]:
    """Return the results of `play_all` and of `play_on_default_sessions`, on a new venue."""
    with acceptance_venue() as (venue, port), ThreadPoolExecutor(1) as pool:
        with_resets = pool.submit(play_all, port, folders)
        by_default = play_on_default_sessions(venue, port, folders)
        return with_resets.result(), by_default


def waiver_of(result: Result) -> str:
    """Why the script may fail, or an empty string if it must pass."""
    return WAIVERS.get(f"{result.version}/{result.name}") or WAIVERS.get(result.name, "")


def main() -> int:
    """Run FIX scripts against a new venue. Exit with 0 if every script passes or is waived."""
    parser = argparse.ArgumentParser(prog="scripts/fix_acceptance", description=main.__doc__)
    parser.add_argument(
        "--defs",
        type=Path,
        help="run the scripts in DEFS, or in its directories fix42, fix44 and fix50sp2",
    )
    parser.add_argument("--version", default=",".join(VERSIONS), help=",".join(VERSIONS))
    parser.add_argument("--json", action="store_true", help="the results as JSON")
    parser.add_argument(
        "--shared", type=Path, help="run the scripts in SHARED/data/fix_at and SHARED/cases/fix"
    )
    asked = parser.parse_args()
    versions = [version.upper().replace(".", "") for version in asked.version.split(",")]
    if unknown := set(versions) - set(VERSIONS):
        parser.error(f"--version {','.join(sorted(unknown))}: there are {', '.join(VERSIONS)}")
    places = [asked.defs] if asked.defs else BUNDLED_SCRIPTS
    if asked.shared and asked.defs:
        parser.error("--shared and --defs cannot be used together")
    if asked.shared:
        places = [asked.shared / "data/fix_at", asked.shared / "cases/fix"]
    folders = [one for place in places for one in script_folders(place, versions)]
    if not folders:
        parser.error(f"no scripts (*.def) in {places[0]}, nor in a folder for a version there")
    results = [result for results in play_both_ways(folders) for result in results]
    failed = [one for one in results if one.status != "pass"]
    if asked.json:
        sys.stdout.write(json.dumps([asdict(one) for one in results], indent=1) + "\n")
    else:
        for one in failed:
            waived = " (waived)" if waiver_of(one) else ""
            sys.stdout.write(
                f"{one.version} {one.name}{waived}, line {one.line}: {one.reason}\n"
                f"    expected {one.expected}\n    received {one.received}\n"
            )
            if waived:
                sys.stdout.write(f"    {waiver_of(one)}\n")
        sys.stdout.write(f"{len(results) - len(failed)} of {len(results)} passed\n")
    return 0 if all(waiver_of(one) for one in failed) else 1


if __name__ == "__main__":
    sys.exit(main())
