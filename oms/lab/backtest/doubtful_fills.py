"""The warnings about fills that depend on what the recording cannot tell. Pure.

Called by `run_of.py`. The fills and orders have the columns of `runner.Record`.
"""

from collections.abc import Sequence
from typing import Final

import numpy as np

from oms.errors import InvalidArgument
from oms.lab.backtest.closures import CURRENT_NS_MIN
from oms.lab.backtest.day_state import DayState
from oms.lab.backtest.day_venue import DayInstrument
from oms.lab.backtest.valuation import Contract
from oms.lab.performance import CANCELED, is_self_trade
from oms.lab.tape import Rows
from oms.messages.enums import TimeInForce
from oms.replay.edges import edge_prices, is_beyond_edge
from oms.replay.sending.packets import Integers
from oms.replay.tables.columns import Mask
from oms.venue.history.contract_values import BPS

SAME_MOMENT_NS: Final = (
    1_000_000  # The entries of one change of the phase follow each other closely.
)


def fill_warnings(day: DayState, fills: Rows, orders: Rows) -> list[str]:
    is_own = is_self_trade(fills)
    texts = []
    if count := int(is_own.sum()) // 2:
        texts.append(
            f"your orders traded with each other {_counted(count, 'time')}; turnover and markouts "
            "leave these fills out, but the profit includes their fees and rebates"
        )
    for contract in day.contracts:
        one = contract.instrument
        others = fills[~is_own & (fills["instrument_id"] == one.instrument_id)]
        texts += _canceled_at_gaps(day, one, orders)
        if not len(others):
            continue
        _check_after_the_end(day, one, others)
        texts += _in_moved_auctions(day, one, others)
        texts += _after_gaps(day, one, others, orders)
        texts += _before_the_snapshot(day, one, others, orders)
        texts += _after_flagged_gaps(day, one, others)
        texts += _across_rolls(day, one, others, orders)
        texts += _beyond_the_depth(day, one, others, orders)
        texts += _with_other_shares(day, one)
        texts += _with_other_fees(contract, others)
    return texts


def _before_the_snapshot(
    day: DayState, instrument: DayInstrument, fills: Rows, orders: Rows
) -> list[str]:
    """Find the fills of orders that took or joined a book which was still incomplete."""
    snapshot_ns = day.timelines[instrument.instrument_id].snapshot_ns
    count = int(np.isin(fills["id"], orders["id"][orders["time_ns"] < snapshot_ns]).sum())
    if not count:
        return []
    text = (
        f"{_counted(count, 'fill')} came from orders that arrived before the first snapshot of "
        f"{instrument.symbol} at {day.time_text(snapshot_ns)}, when the book was incomplete"
    )
    return [text]


def _check_after_the_end(day: DayState, instrument: DayInstrument, fills: Rows) -> None:
    """Only the market of a log stays open, because its tape is the unchanged log."""
    end_ns = day.timelines[instrument.instrument_id].end_ns
    is_late = fills["time_ns"] > end_ns + day.latency.to_venue_ns + CURRENT_NS_MIN
    if is_late.any() and not day.tape.forms:
        raise InvalidArgument(
            what=f"{_counted(int(is_late.sum()), 'fill')} took place after the end of the log, so "
            "the backtest has no result",
            why=f"the log has no prices of {instrument.symbol} after {day.time_text(end_ns)}",
            do="send no order once `s.step` has returned False or `day.is_over` is true",
            read="docs/reference/backtest-orders.md, When the market is closed",
        )


def _canceled_at_gaps(day: DayState, instrument: DayInstrument, orders: Rows) -> list[str]:
    gaps_ns = day.timelines[instrument.instrument_id].gaps_ns
    if not gaps_ns:
        return []
    is_own = (orders["instrument_id"] == instrument.instrument_id) & (orders["state"] == CANCELED)
    ended_ns = orders["ended_ns"][is_own & _is_at(gaps_ns, orders["ended_ns"])]
    if not len(ended_ns):
        return []
    text = (
        f"a gap in the recording of {instrument.symbol} canceled {_counted(len(ended_ns), 'order')}"
        f", first at {day.time_text(int(ended_ns.min()))}; whether the market would have filled "
        "such an order is unknown"
    )
    return [text]


def _after_gaps(day: DayState, instrument: DayInstrument, fills: Rows, orders: Rows) -> list[str]:
    """Find the orders that waited through a gap, and were filled when it ended."""
    timeline = day.timelines[instrument.instrument_id]
    if not timeline.reopenings_ns:
        return []
    fills = fills[_is_at(timeline.reopenings_ns, fills["time_ns"])]
    is_lasting = orders["tif"] != TimeInForce.DAY
    is_older = ~_is_at(timeline.reopenings_ns, orders["time_ns"])
    times_ns = fills["time_ns"][np.isin(fills["id"], orders["id"][is_lasting & is_older])]
    if not len(times_ns):
        return []
    text = (
        f"{_counted(len(times_ns), 'fill')} had the first price after a gap in the recording of "
        f"{instrument.symbol}, first at {day.time_text(int(times_ns[0]))}; the market may have "
        "filled such an order during the gap, at its limit"
    )
    return [text]


def _in_moved_auctions(day: DayState, instrument: DayInstrument, fills: Rows) -> list[str]:
    """Find the fills of an auction whose price was beyond the recorded best price."""
    auctions_ns = day.timelines[instrument.instrument_id].auctions_ns
    if not auctions_ns:
        return []
    fills = fills[_is_at(auctions_ns, fills["time_ns"]) & (fills["is_passive"] == 0)]
    best = day.undisturbed.best(instrument.instrument_id)
    best = best.take(np.searchsorted(best["time_ns"], fills["time_ns"], "right") - 1, mode="clip")
    opposite = np.where(fills["side"] > 0, best["ask"], best["bid"])
    times_ns = fills["time_ns"][fills["side"] * (fills["price"] - opposite) > 0]
    if not len(times_ns):
        return []
    text = (
        f"{_counted(len(times_ns), 'fill')} had the price of an auction in {instrument.symbol} "
        f"that your orders moved, first at {day.time_text(int(times_ns[0]))}; the real auction "
        "may have had more quantity"
    )
    return [text]


def _is_at(moments_ns: Sequence[int], times_ns: Integers) -> Mask:
    """Whether each time belongs to one of these sorted moments."""
    starts_ns = np.array(moments_ns)
    since_ns = times_ns - starts_ns[np.searchsorted(starts_ns, times_ns, "right") - 1]
    return np.asarray((since_ns >= 0) & (since_ns < SAME_MOMENT_NS))


def _after_flagged_gaps(day: DayState, instrument: DayInstrument, fills: Rows) -> list[str]:
    """Find the fills between a gap that the vendor has flagged and the next snapshot."""
    bounds_ns = day.timelines[instrument.instrument_id].flagged_gaps_ns
    if not bounds_ns:
        return []
    times_ns = fills["time_ns"][np.searchsorted(bounds_ns, fills["time_ns"]) % 2 == 1]
    if not len(times_ns):
        return []
    text = (
        f"{_counted(len(times_ns), 'fill')} took place after a flagged gap in the recording of "
        f"{instrument.symbol} and before the next snapshot, first at "
        f"{day.time_text(int(times_ns[0]))}"
    )
    return [text]


def _across_rolls(day: DayState, instrument: DayInstrument, fills: Rows, orders: Rows) -> list[str]:
    """Find the first roll that a position was carried across, or an order that then filled."""
    for roll_ns in day.timelines[instrument.instrument_id].rolls_ns:
        is_before = fills["time_ns"] < roll_ns
        position = (fills["side"] * fills["qty"])[is_before].sum()
        is_carried = np.isin(fills["id"][~is_before], orders["id"][orders["time_ns"] < roll_ns])
        if roll_ns <= day.venue.now_ns and (position or is_carried.any()):
            text = (
                f"{'a position' if position else 'an order that filled later'} was open when "
                f"{instrument.symbol} rolled to another contract at {day.time_text(roll_ns)}, so "
                "the profit includes the price difference between the contracts"
            )
            return [text]
    return []


def _beyond_the_depth(
    day: DayState, instrument: DayInstrument, fills: Rows, orders: Rows
) -> list[str]:
    """Find the fills of orders that joined or took a level which the data did not show."""
    edges = day.timelines[instrument.instrument_id].edges
    if edges is None:
        return []
    orders = orders[orders["instrument_id"] == instrument.instrument_id]
    is_unseen = is_beyond_edge(edges, orders["time_ns"], orders["side"], orders["price"])
    has_joined = np.isin(fills["id"], orders["id"][is_unseen])
    has_taken = is_beyond_edge(edges, fills["time_ns"], -fills["side"], fills["price"])
    times_ns = fills["time_ns"][np.where(fills["is_passive"], has_joined, has_taken)]
    if not len(times_ns):
        return []
    text = (
        f"{_counted(len(times_ns), 'fill')} had a price beyond the levels that the recording of "
        f"{instrument.symbol} showed when the order arrived, first at "
        f"{day.time_text(int(times_ns[0]))}; the quantity that was waiting there is unknown"
    )
    if _has_taken_edge_before(edges, fills, fills[has_taken & (fills["is_passive"] == 0)]):
        text += (
            "; quantity that your earlier orders took stays missing, even if the recording still "
            "shows it"
        )
    return [text]


def _has_taken_edge_before(edges: Rows, fills: Rows, beyond: Rows) -> bool:
    """Whether a fill in `beyond` passed a last shown level at which an earlier order had traded."""
    taken = fills[fills["is_passive"] == 0][["side", "price", "time_ns", "id"]].tolist()
    firsts = {(side, price): (time_ns, order) for side, price, time_ns, order in reversed(taken)}
    passed = edge_prices(edges, beyond["time_ns"], -beyond["side"]).tolist()
    rows = beyond[["side", "time_ns", "id"]].tolist()
    return any(
        (side, price) in firsts and firsts[side, price] < (time_ns, order)
        for price, (side, time_ns, order) in zip(passed, rows, strict=True)
    )


def _with_other_shares(day: DayState, instrument: DayInstrument) -> list[str]:
    place = instrument.instrument_id - 1
    before = day.as_opened[place]
    now = day.venue.engine.directory().instruments[place]
    if (before.new_shares, before.old_shares) != (now.new_shares, now.old_shares):
        change = "a split"
    elif before.quantity_scale != now.quantity_scale:
        change = "a change of its quantity scale"
    elif now.is_delisted and not before.is_delisted:
        change = "a delisting"
    elif before.dividend_count != now.dividend_count:
        change = "a dividend"
    else:
        return []
    text = (
        f"{instrument.symbol} had {change} during the day; fills and midpoints are not adjusted "
        "for it, so the position and the profit are unreliable"
    )
    return [text]


def _with_other_fees(contract: Contract, fills: Rows) -> list[str]:
    """Notice a fee schedule from `day.admin` where the stated terms decide the fees."""
    if contract.is_valued_by_venue:
        return []
    terms = contract.terms
    rates = np.where(fills["is_passive"], float(terms.maker_bps or 0), float(terms.taker_bps or 0))
    if np.allclose(fills["fee"], rates / BPS * fills["price"] * fills["qty"], rtol=1e-12, atol=1):
        return []
    text = (
        f"the venue's fee schedule differs from the stated fees of {terms.symbol}, and the result "
        "uses only the stated fees"
    )
    return [text]


def _counted(count: int, noun: str) -> str:
    return f"{count:,} {noun}{'s' * (count != 1)}"
