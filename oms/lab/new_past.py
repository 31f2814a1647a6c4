"""Makes a venue whose log already has a recorded day, with its original times."""

import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

import msgspec
import numpy as np
import numpy.typing as npt

from oms._core.engine import Tape
from oms.config import VenueConfig
from oms.datadir.folder import DataFolder
from oms.lab.backtest.convert_day import BEFORE_NS, with_dates
from oms.lab.steps import SESSION_ID
from oms.lab.tape import INSTRUMENT_ID, fills_of, tape_of
from oms.lab.venue import GATEWAY_ID, Venue
from oms.local.new_venue import format_folder
from oms.messages.commands import Login, Logout
from oms.messages.enums import EventKind
from oms.messages.reasons import OUCH_REJECT_CODE, RejectReason, earlier
from oms.replay.recording import Recording
from oms.replay.sending.flow import Flow
from oms.replay.sending.report import AckLatency, ReplayReport, ReplayResult
from oms.replay.sending.tally import EXECUTION, Executions, count_exact, count_trades
from oms.venue.node.genesis import split_entries


def make_past(
    data: Path, config: VenueConfig, recorded: Recording, flow: Flow, others: Sequence[str]
) -> tuple[DataFolder, ReplayResult]:
    """A new folder whose nodes have the day in their logs. Raises: SettingsError."""
    started = time.monotonic()
    (recorded,) = with_dates([recorded])
    config = msgspec.structs.replace(config, time_zone=recorded.time_zone)
    midnight_ns, times_ns = recorded.midnight_ns, recorded.messages["time_ns"]
    now_ns = midnight_ns + max(0, int(times_ns[0]) - BEFORE_NS)
    day = Venue(now_ns)

    def play_day(genesis: bytes) -> list[bytes]:
        day.play(enumerate(split_entries(genesis), 1))
        day.submit([Login(SESSION_ID, day.next_number(), GATEWAY_ID)])
        entries, marks = tape_of(recorded.messages, midnight_ns)
        day.tape = Tape(entries.view(np.uint8), marks.view(np.uint8), INSTRUMENT_ID)
        day.wait(midnight_ns + int(times_ns.max()) - day.now_ns)
        day.submit([Logout(SESSION_ID, 1)])
        return [entry for _, entry in day.entries()]

    folder = format_folder(data, config, others=others, now_ns=now_ns, past=play_day)
    return folder, _replay_result(day, flow, time.monotonic() - started)


def _replay_result(day: Venue, flow: Flow, duration_s: float) -> ReplayResult:
    records = day.events.records()
    accepted = int((records["kind"] == EventKind.ORDER_ACCEPTED).sum())
    refused = records["reason"][records["kind"] == EventKind.ORDER_REJECTED]
    reasons = zip(*np.unique(refused, return_counts=True), strict=True)
    executions = _executions_of(fills_of(day.events.open()))
    trades, volume = count_trades(executions)
    report = ReplayReport(
        messages=flow.message_count, orders=accepted, cancels=flow.cancel_count, trades=trades,
        volume=volume, orders_per_s=round(accepted / duration_s, 1),
        ack_us=AckLatency(0, 0, 0, 0, 0), executions_known=len(flow.known),
        executions_exact=count_exact(flow.known, executions), nodes=[],
    )  # fmt: skip
    codes = Counter[int]()
    for reason, count in reasons:
        codes[OUCH_REJECT_CODE[RejectReason(earlier(reason))]] += int(count)
    exact = [report.executions_exact]
    return ReplayResult(report, duration_s, dict(codes), exact, report.executions_known)


def _executions_of(fills: npt.NDArray[np.void]) -> Executions:
    found = np.empty(len(fills), EXECUTION)
    found["ordinal"] = fills["user_ref_num"].astype(np.int64) - 1
    found["liquidity"] = fills["reason"]
    for name in ("qty", "price", "match_id"):
        found[name] = fills[name]
    return found
