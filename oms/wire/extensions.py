"""Reject reasons, accounts, scales and skipped sessions: Quorate extensions in Debug packets.

Called by the OUCH gateway, which writes them, and by the client, which reads them. Pure. Only a
connection that requests them receives them. Debug packets take no sequence numbers, so the stream
is the same with and without them (docs/protocols/ouch.md, Enable the extensions).
"""

import re
from typing import Final

from oms.messages.enums import EventKind
from oms.messages.event_records import figures_of, pick
from oms.messages.reasons import RejectReason
from oms.messages.views import AccountView, Directory
from oms.wire.open_orders import packet
from oms.wire.outbound import Symbols, encode_packet

# Each of these constants is a SoupBinTCP Debug frame, or the first words of one.
ENABLE: Final = b"+enable extensions"
ENABLED: Final = b"+extensions enabled"
REASON: Final = b"+reason "
AMOUNTS: Final = b"+amounts "
SHOW_ACCOUNT: Final = b"+show account"
CASH: Final = b"+cash "
POSITION: Final = b"+position "
ACCOUNT_END: Final = b"+end of account "
ACCOUNT_DENIED: Final = b"+account denied"
ENABLE_ACCOUNT_SEQ: Final = b"+enable account sequence"
ACCOUNT_SEQ: Final = b"+account as of "
ENABLE_SCALES: Final = b"+enable scales"
SCALE: Final = b"+scale "
SCALES_END: Final = b"+end of scales"
AFTER_SESSION: Final = b"+after session "
NONE_SKIPPED: Final = b"+no session skipped"
MAYBE_SKIPPED: Final = b"+sessions may be missing"
# This stands for a missing currency code. The venue's first currency has none until an operator
# sets it.
NO_CODE: Final = "-"
_REASON_FRAME: Final = re.compile(re.escape(REASON) + rb"(\d{1,20}) (\d{1,3})")
_AMOUNTS_FRAME: Final = re.compile(re.escape(AMOUNTS) + rb"(\d{1,20}) (\d{1,18}) (-?\d{1,18})")
_SCALE_FRAME: Final = re.compile(re.escape(SCALE) + rb"([0-4]) (\d{1,18}) ([ -~]+)")
_BLANKS: Final = " \0"
_REASONS: Final = pick("kind", "reason", "out_seq", "reject_reason")
_REJECTIONS: Final = frozenset((int(EventKind.ORDER_REJECTED), int(EventKind.CANCEL_REJECTED)))
_CANCELED: Final = int(EventKind.ORDER_CANCELED)


def encode_with_reason(data: bytes, offset: int, symbols: Symbols, midnight_ns: int) -> bytes:
    """Encode an event as an OUCH packet, after a Debug packet with its exact reject reason, if any.

    A rejection for insufficient cash is also preceded by the required and the available amounts.
    """
    kind, reason, out_seq, cancel_cause = _REASONS.unpack_from(data, offset)
    if kind not in _REJECTIONS:
        reason = cancel_cause if kind == _CANCELED else 0
    message = encode_packet(data, offset, symbols, midnight_ns)
    if not reason:
        return message
    packets = packet(REASON + b"%d %d" % (out_seq, reason)) + message
    if reason == RejectReason.INSUFFICIENT_CASH and (figures := figures_of(data, offset)):
        return packet(AMOUNTS + b"%d %d %d" % (out_seq, figures.needed, figures.had)) + packets
    return packets


def parse_reason(frame: bytes) -> dict[int, int]:
    """Return {sequence number: reject reason} from a Debug frame, or {} for any other frame."""
    found = _REASON_FRAME.fullmatch(frame)
    return {int(found[1]): int(found[2])} if found else {}


def parse_amounts(frame: bytes) -> dict[int, tuple[int, int]]:
    """Return {sequence number: (required cash, available cash)}, or {} for any other frame."""
    found = _AMOUNTS_FRAME.fullmatch(frame)
    return {int(found[1]): (int(found[2]), int(found[3]))} if found else {}


def write_scale(symbol: bytes, *, scale: int, price: int) -> bytes:
    """The packet with an instrument's quantity scale, and its last or reference price."""
    return packet(SCALE + b"%d %d %b" % (scale, price, symbol))


def parse_scale(frame: bytes) -> tuple[str, int, int] | None:
    """Return the symbol, quantity scale and price in a Debug frame, or None for any other."""
    found = _SCALE_FRAME.fullmatch(frame)
    return (found[3].decode(), int(found[1]), int(found[2])) if found else None


def write_skipped(*, is_continuous: bool) -> bytes:
    """Return the Debug packet that reports whether the client may have skipped a session.

    This is the response to AFTER_SESSION.
    """
    return packet(NONE_SKIPPED if is_continuous else MAYBE_SKIPPED)


def has_names(account: AccountView, directory: Directory) -> bool:
    """Whether the directory is recent enough to name the account's currencies and instruments."""
    return len(account.balances) <= len(directory.currencies) and all(
        one.instrument_id <= len(directory.instruments) for one in account.positions
    )


def write_account(account: AccountView, directory: Directory, out_seq: int | None = None) -> bytes:
    """The packets with an account's cash and positions, as of the message `out_seq`."""
    frames = [] if out_seq is None else [ACCOUNT_SEQ + b"%d" % out_seq]
    for balance in account.balances:
        code = directory.currencies[balance.currency_id - 1].code.strip(_BLANKS) or NO_CODE
        reserved = balance.hold + balance.collateral
        frames.append(CASH + f"{balance.cash} {reserved} {code}".encode())
    for position in account.positions:
        if position.qty:
            symbol = directory.instruments[position.instrument_id - 1].symbol.rstrip(_BLANKS)
            frames.append(POSITION + f"{position.qty} {symbol}".encode())
    firm = directory.accounts[account.account_id - 1].firm.rstrip(_BLANKS)
    return b"".join(map(packet, (*frames, ACCOUNT_END + firm.encode())))
