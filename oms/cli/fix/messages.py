"""Makes a session's FIX messages from events and commands.

Called by `day.py`. The venue's messages are made from the events by the gateway's own code, so they
are exact; the answer to a Logon also needs the login's command. The client's messages are made from
its commands, so they lack fields that the venue does not use. Pure, but for the given functions
that read events.
"""

import re
from collections.abc import Callable, Iterator
from itertools import pairwise
from typing import Final, NamedTuple

from oms.bounds import EVENT_BYTES
from oms.gateways.fix.carried import is_carried, message_of
from oms.gateways.fix.dictionary import read_table
from oms.gateways.fix.listing import NOTHING_LISTED, Listing
from oms.gateways.fix.order_lists import POLICIES
from oms.gateways.fix.parties import WITH_PARTIES, list_id_in
from oms.gateways.fix.pieces import Piece, Totals
from oms.gateways.fix.plain import ReportWriters
from oms.gateways.fix.proposal import Proposal
from oms.gateways.fix.reports import Message, Reporter
from oms.gateways.fix.request_terms import ON_CLOSE_42, ORD_TYPE_OF, TIME_OF
from oms.gateways.fix.texts import wording_at
from oms.gateways.fix.translate import ALL_ORDERS, LIST_NAME, LOOKUP_NAME, QUESTION_MARK
from oms.gateways.fix.versions import BEGIN_STRINGS, VERSIONS
from oms.messages.enums import EventKind, FixVersion
from oms.messages.event_records import pick
from oms.messages.party_fields import read_parties
from oms.messages.record_fields import CommandText, Value
from oms.messages.views import SessionView
from oms.venue.link.directory import DirectoryIndex
from oms.wire.fix import Field, encode
from oms.wire.fix_values import write_decimal, write_time

SPOKEN: Final = VERSIONS  # by FIX 8
TIME_DIGITS: Final = 3  # if none are agreed
_PLAIN_FIELD: Final = re.compile(rb"([^=]++)=([^\x01]*+)\x01")  # A report has no data field.
_HEADER_FIELDS: Final = 7  # These are the tags 8, 9, 35, 34, 49, 52 and 56.
_ECHOES: Final = ("ECHO", "ECHO_MORE")
_NUMBER_TIME: Final = pick("out_seq", "timestamp_ns")
_ANSWERS_TO_LOGONS: Final = frozenset((EventKind.SESSION_LOGGED_IN, EventKind.LOGON_REJECTED))
_LOGIN: Final = pick("reason", "client_seq", "qty")  # Opening, nonce, client's last MsgSeqNum
_ORD_TYPES: Final = {ord_type.name: value for value, ord_type in ORD_TYPE_OF.items()}
_PEGS: Final = {
    "PEG_PRIMARY": b"R", "PEG_MARKET": b"P", "PEG_MIDPOINT": b"M", "TRAILING_STOP": b"a",
    "TRAILING_STOP_LIMIT": b"a",
}  # fmt: skip
_TIMES: Final = {time.name: value for value, time in TIME_OF.items()}
_ON_CLOSE_42: Final = {ord_type.name: value for value, ord_type in ON_CLOSE_42.items()}
# The contingency types 3 and 4 result in the same command, which is shown as 3.
_CONTINGENCIES: Final = {policy: value for value, policy in reversed(POLICIES.items())}
_SIDES: Final = {"BUY": b"1", "SELL": b"2", "SELL_SHORT": b"5", "SELL_SHORT_EXEMPT": b"6"}
_REQUESTS: Final = {
    "NAMED_NEW_ORDER": b"D", "NAMED_REPLACE_ORDER": b"G", "NAMED_CANCEL_ORDER": b"F",
    "ORDER_STATUS_QUERY": b"H", "NAMED_MASS_CANCEL": b"q",
}  # fmt: skip


class FixMessage(NamedTuple):
    """FIX 8, whether the client sent it, log time, MsgSeqNum, FIX 35, and the body's fields."""

    begin_string: bytes
    by_client: bool
    time_ns: int
    number: int
    msg_type: bytes
    body: list[Field]


class Parties(NamedTuple):
    """The common fields of all headers: both CompIDs, and the digits of times.

    `listing` has the security IDs for the reports.
    """

    venue: bytes
    client: bytes
    time_digits: int
    listing: Listing = NOTHING_LISTED

    def encode(self, message: FixMessage) -> bytes:
        head = [
            (b"35", message.msg_type), (b"34", b"%d" % message.number), (b"49", self.venue),
            (b"52", write_time(message.time_ns, self.time_digits)), (b"56", self.client),
        ]  # fmt: skip
        return encode(message.begin_string, [*head, *message.body])


class Logons:
    """The day's Logons by the nonce of their logins. `usual`: FIX 8 where the log lacks it."""

    def __init__(self, usual: FixVersion) -> None:
        self._usual = BEGIN_STRINGS[usual]
        self._proposals: dict[int, Proposal] = {}
        self.rejected: set[int] = set()  # The Logons with these nonces have caused no login.

    def hear(self, login: dict[str, Value]) -> None:
        proposal = Proposal.of_login(
            msg_seq=_whole_number(login, "msg_seq"), options=_whole_number(login, "options")
        )
        if proposal is not None:
            self._proposals[_whole_number(login, "nonce")] = proposal

    def find(self, nonce: int) -> Proposal | None:
        return self._proposals.get(nonce)

    def spoken(self, nonce: int) -> bytes:
        """The version (FIX 8) from this login on."""
        proposal = self._proposals.get(nonce)
        return self._usual if proposal is None else BEGIN_STRINGS[proposal.spoken]


class Speaker:
    """Makes the messages of events. `read` returns events from a number on."""

    def __init__(
        self,
        session: SessionView,
        names: DirectoryIndex,
        parties: Parties,
        logons: Logons,
        read: Callable[[int], bytes],
        first_seq: int,
    ) -> None:
        self._reporters = {
            begin_string: Reporter(
                names,
                session_id=session.session_id,
                version=version,
                time_digits=parties.time_digits,
                security_ids=parties.listing.reported(begin_string),
            )
            for begin_string, version in VERSIONS.items()
        }
        self._plain = {
            begin_string: ReportWriters(
                session.session_id,
                (begin_string, parties.venue, parties.client),
                parties.time_digits,
                names,
                parties.listing.reported(begin_string),
                comp_id_of=reporter.comp_id_of,
                unnamed=None,
            )
            for begin_string, reporter in self._reporters.items()
        }
        self._names = names
        self._directory = names.views
        self._logons = logons
        self._read = read
        self._first_seq = first_seq
        self._totals: Totals = {}

    def use_scales(self, scales: dict[int, tuple[int, int]]) -> None:
        """Use these decimals for the next events, whatever the directory has for their time."""
        if scales != self._names.scales or self._names.rescaled_ns:
            self._names.scales, self._names.rescaled_ns = scales, 0
            for writers in self._plain.values():
                writers.use_names(self._names)

    def say(self, records: bytes, nonce: int) -> Iterator[FixMessage]:
        """The messages for the last of `records`; several when the session gets others' copies."""
        begin_string = self._logons.spoken(nonce)
        piece = Piece(records, self._totals, self._first_seq)
        while piece.lack is not None:
            events = self._read(piece.lack.wanted_seq)
            if not events:
                return  # the day ends there
            piece.add(events)
        whole = piece.whole()
        for offset in range(0, len(whole), EVENT_BYTES):
            number, time_ns = _NUMBER_TIME.unpack_from(whole, offset)
            if not number:
                continue  # a leading record
            if whole[offset] in _ANSWERS_TO_LOGONS:
                message = self._logon_answer(number, time_ns, *_LOGIN.unpack_from(whole, offset))
            else:
                message = self._report(begin_string, whole, offset, time_ns) or _gap_fill(number)
            yield FixMessage(begin_string, False, time_ns, number, *message)

    def _report(
        self, begin_string: bytes, data: bytes, offset: int, time_ns: int
    ) -> Message | None:
        """Like the gateway, prefer the compiled writer, which accepts only ordinary reports."""
        writer = None if is_carried(data, offset) else self._plain[begin_string].at(time_ns)
        if writer and (plain := writer.write(data, offset, time_ns)):
            return b"8", _PLAIN_FIELD.findall(plain.split(b"\x01", _HEADER_FIELDS)[-1])[:-1]
        return message_of(self._reporters[begin_string], data, offset)

    def _logon_answer(
        self, number: int, time_ns: int, opening: int, nonce: int, heard: int
    ) -> Message:
        """The answer to a Logon. It has no fields if the log lacks the Logon."""
        proposal = self._logons.find(nonce)
        if proposal is None:
            return b"A", []
        texts = wording_at(time_ns, self._directory).logon
        if proposal.is_unanswered(texts, opening):
            return _gap_fill(number)
        return proposal.answer(texts, expected=heard + 1, next_number=number, opening=opening)


class Listener:
    """Makes the client's messages from its commands."""

    def __init__(self, names: DirectoryIndex, logons: Logons) -> None:
        self._names = names
        self._logons = logons
        self._begin_string = logons.spoken(0)

    def hear(self, commands: list[CommandText], time_ns: int) -> FixMessage | None:
        """The message for the last of these commands, whose names precede it, if any."""
        kind, fields = commands[-1].kind, commands[-1].fields
        if kind == "LOGIN":
            nonce = _whole_number(fields, "nonce")
            self._logons.hear(fields)
            begin_string = self._logons.spoken(nonce)
            if nonce not in self._logons.rejected:
                self._begin_string = begin_string
            proposal, number = self._logons.find(nonce), _whole_number(fields, "msg_seq")
            body = [] if proposal is None else proposal.fields()
            return FixMessage(begin_string, True, time_ns, number, b"A", body)
        if kind == "SESSION_MESSAGE":
            return self._message_without_effect(fields, time_ns)
        if kind == "NEW_LINK":
            return self._order_list(commands, time_ns)
        if kind not in _REQUESTS:
            return None
        leads = _by_role(commands[:-1])
        own, meant = leads.get("OWN", {}), leads.get("MEANT", {})
        number, list_id = _whole_number(own, "msg_seq"), list_id_in(_echo(leads))
        if _text(own, "client_order_id") == LOOKUP_NAME:
            return None  # The gateway has sent this query by itself.
        if kind == "NAMED_CANCEL_ORDER" and list_id:  # Only its last command has the number.
            return self._message(time_ns, number, b"K", [(b"66", list_id)]) if number else None
        body = self._order_ids(kind, _text(own, "client_order_id"), _text(meant, "client_order_id"))
        msg_type = _REQUESTS[kind]
        if body[0][0] == b"584":
            msg_type = b"AF"
        body += self._order_terms(fields)
        if msg_type in WITH_PARTIES:
            body += read_parties(_echo(leads))
        return self._message(time_ns, number, msg_type, body)

    def _order_list(self, commands: list[CommandText], time_ns: int) -> FixMessage:
        """The NewOrderList for the orders of a link, each of which follows its names."""
        ends = [at for at, command in enumerate(commands) if command.kind != "ORDER_NAME"]
        names = [_by_role(commands[before + 1 : end]) for before, end in pairwise((-1, *ends))]
        orders: list[Field] = []
        for place, (leads, end) in enumerate(zip(names, ends, strict=True), 1):
            cl_ord_id = _text(leads.get("OWN", {}), "client_order_id")
            orders += [(b"11", cl_ord_id), (b"67", b"%d" % place)]
            orders += read_parties(_echo(leads)) + self._order_terms(commands[end].fields)
        count = b"%d" % len(ends)
        contingency = _CONTINGENCIES.get(_whole_number(commands[-1].fields, "policy"), b"")
        head = [(b"66", list_id_in(_echo(names[0]))), (b"394", b"3"), (b"1385", contingency)]
        body = [*(field for field in head if field[1]), (b"68", count), (b"73", count), *orders]
        number = _whole_number(names[-1].get("OWN", {}), "msg_seq")
        return self._message(time_ns, number, b"E", body)

    def _message(self, time_ns: int, number: int, msg_type: bytes, body: list[Field]) -> FixMessage:
        return FixMessage(self._begin_string, True, time_ns, number, msg_type, body)

    def _message_without_effect(self, fields: dict[str, Value], time_ns: int) -> FixMessage | None:
        about = _text(fields, "ref_msg_type")
        if not about:
            return None
        is_test = fields.get("msg_type") == "0"
        body = [(b"112", _text(fields, "text"))] if is_test else []
        return self._message(time_ns, _whole_number(fields, "ref_msg_seq"), about, body)

    def _order_ids(self, kind: str, own: bytes, meant: bytes) -> list[Field]:
        if own.startswith(LIST_NAME):
            return [(b"11", ALL_ORDERS)]
        if own.startswith(QUESTION_MARK):
            return [(b"584", own.removeprefix(QUESTION_MARK))]
        if kind == "ORDER_STATUS_QUERY":
            return [(b"11", meant)]
        return [(b"11", own), *([(b"41", meant)] if meant else [])]

    def _order_terms(self, fields: dict[str, Value]) -> list[Field]:
        instrument_id = _whole_number(fields, "instrument_id")
        price_scale, quantity_scale = self._names.scales.get(instrument_id, (4, 0))
        symbol = self._names.symbols.get(instrument_id, b"").rstrip(b" ")
        kind = str(fields.get("ord_type", ""))
        ord_type = b"P" if kind in _PEGS else _ORD_TYPES.get(kind, b"")
        time_in_force = str(fields.get("time_in_force", ""))
        if time_in_force == "AT_THE_CLOSE" and SPOKEN[self._begin_string] is FixVersion.FIX42:
            ord_type, time_in_force = _ON_CLOSE_42.get(kind, ord_type), ""
        found: list[tuple[bytes, bytes]] = [
            (b"1", self._names.account_names.get(_whole_number(fields, "account_id"), b"")),
            (b"55", symbol),
            (b"54", _SIDES.get(str(fields.get("side", "")), b"")),
            (b"40", ord_type),
            (b"18", _PEGS.get(kind, b"6" if fields.get("post_only") else b"")),
            (b"59", _TIMES.get(time_in_force, b"")),
            (b"530", _text(fields, "firm")),
        ]
        numbers = (
            (b"38", "order_qty", quantity_scale), (b"44", "price", price_scale),
            (b"99", "stop_price", price_scale), (b"110", "min_qty", quantity_scale),
            (b"111", "display_qty", quantity_scale), (b"211", "peg_offset", price_scale),
            (b"211", "trail", price_scale),
        )  # fmt: skip
        for tag, key, scale in numbers:
            if fields.get(key):
                found.append((tag, write_decimal(_whole_number(fields, key), scale)))
        if fields.get("expire_ns"):
            found.append((b"126", write_time(_whole_number(fields, "expire_ns"))))
        return [(tag, value) for tag, value in found if value]


def _gap_fill(number: int) -> Message:
    return b"4", [(b"36", b"%d" % (number + 1)), (b"123", b"Y")]


def _by_role(names: list[CommandText]) -> dict[str, dict[str, Value]]:
    return {str(one.fields.get("role")): one.fields for one in names}


def _echo(leads: dict[str, dict[str, Value]]) -> bytes:
    return b"".join([_text(leads[role], "client_order_id") for role in _ECHOES if role in leads])


def _text(fields: dict[str, Value], key: str) -> bytes:
    return str(fields.get(key, "")).encode("latin-1")


def _whole_number(fields: dict[str, Value], key: str) -> int:
    value = fields.get(key, 0)
    return value if isinstance(value, int) else 0


def names_of_tags(version: FixVersion) -> tuple[dict[str, str], dict[str, str]]:
    """Names of fields by tag, and of messages by FIX 35."""
    table = read_table(version.name.lower())
    fields = {tag: words.partition(" ")[0] for tag, words in table.fields.items()}
    return fields, {kind: one.name for kind, one in table.messages.items()}
