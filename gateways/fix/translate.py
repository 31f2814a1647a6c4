"""Translates FIX requests into the venue's commands.

Called by the FIX session for requests that have passed the dictionary. Pure. Promises: nothing is
rounded; a request for what this venue does not offer, or with a value that does not fit its units,
becomes a command with the reason, so that the log has its refusal. Client order ids pass unchanged.
"""

from collections.abc import Container, Mapping
from typing import Final, NamedTuple

import msgspec

from oms.bounds import ORDER_QTY_MAX
from oms.gateways.fix import other_orders
from oms.gateways.fix.parties import with_list_id, with_unread
from oms.link.directory import DirectoryIndex
from oms.messages import commands as c
from oms.messages import kept_terms
from oms.messages.enums import NameOption, OrdType, Policy, PostOnly, Side, TimeInForce
from oms.messages.reasons import RejectReason
from oms.messages.records import RULES_OF_STATED_TYPES
from oms.messages.views import OrderView
from oms.wire.fix import SOH
from oms.wire.fix_values import read_decimal, read_time

Fields = Mapping[bytes, bytes]

TEXT_BYTES_MAX: Final = 64  # of a session message's text in the log, and of a client order id
# Prefixes of ids in the log; no client order id can begin so.
QUESTION_MARK: Final = SOH  # a question about many orders
ASKED_MARK: Final = b"\x02"  # a question about one order
LOOKUP_NAME: Final = b"\x03"  # The gateway's own status query, which has no report.
UNNAMED: Final = b"OUCH "  # before the number of an order without a client order id
POLICY: Final = int(Policy.KEEPS_PRIORITY_ON_REDUCE)
_OK: Final = 0
_NOT_OFFERED: Final = int(RejectReason.NOT_OFFERED)
_I64_MAX: Final = (1 << 63) - 1
_TRAIL_MAX: Final = 0xFFFF_FFFF  # of a command; the log refuses what is above PRICE_MAX already
_PEG_OFFSET_MAX: Final = (1 << 31) - 1  # likewise
ORD_TYPE_OF: Final = {
    b"1": OrdType.MARKET,
    b"2": OrdType.LIMIT,
    b"3": OrdType.STOP,
    b"4": OrdType.STOP_LIMIT,
    b"K": OrdType.MARKET_TO_LIMIT,
}
# FIX 4.2 has no TimeInForce for the close. It has these order types instead.
ON_CLOSE_42: Final = {b"5": OrdType.MARKET, b"B": OrdType.LIMIT}
TIME_OF: Final = {
    b"0": TimeInForce.DAY,
    b"1": TimeInForce.GTC,
    b"2": TimeInForce.AT_THE_OPEN,
    b"3": TimeInForce.IOC,
    b"4": TimeInForce.FOK,
    b"6": TimeInForce.GTD,
    b"7": TimeInForce.AT_THE_CLOSE,
}
_AUCTION_TIMES: Final = (TimeInForce.AT_THE_OPEN, TimeInForce.AT_THE_CLOSE)
_WITHOUT_PRICE: Final = (OrdType.MARKET, OrdType.STOP)
_PEGS: Final = {b"R": OrdType.PEG_PRIMARY, b"P": OrdType.PEG_MARKET, b"M": OrdType.PEG_MIDPOINT}
_TRAILS: Final = b"a"
_POST_ONLY: Final = b"6"
# Instructions that change nothing here: work, held, not held, go along, over the day.
_NEUTRAL: Final = frozenset((b"1", b"2", b"3", b"4", b"5"))
_CAPACITIES: Final = {b"A": ord("A"), b"P": ord("P"), b"R": ord("R")}
# FIX 4.2's Rule80A, where R is for competing dealers.
_RULES_80A: Final = {b"A": ord("A"), b"P": ord("P")}
_SELL: Final = int(Side.SELL)
_OTHER_CAPACITY: Final = ord("O")
_CURRENCIES: Final = (b"15", b"120")  # of the price, and of the settlement
_OF_INSTRUMENT: Final = b"1"  # FIX 530 and 585
_ALL: Final = b"7"
_NO_SUCH_ID: Final = 0xFFFF_FFFF  # stands for an unknown name; 0 means that none was given
_NO_SUCH_SIDE: Final = 0xFF


class ListedOrder(NamedTuple):
    """An order of a NewOrderList, and the text that its events repeat."""

    fields: Fields
    echo: bytes


class _Terms:
    """The terms of a new order or replace in the venue's units; `refuse`: why not, or 0."""

    def __init__(self, fields: Fields, price_scale: int, quantity_scale: int) -> None:
        self.refuse = other_orders.why_not(fields)
        self.unsupported_tag = b""  # This is the first field whose value is not offered.
        self._price_scale = price_scale
        self.qty = self._quantity(fields, b"38", quantity_scale)
        self.min_qty = self._quantity(fields, b"110", quantity_scale)
        self.display_qty = self._quantity(fields, b"111", quantity_scale)
        self.display = ord("N") if b"111" in fields and self.display_qty == 0 else ord("Y")
        self.price = self._price(fields, b"44", RejectReason.BAD_PRICE)
        self.stop_price = self._price(fields, b"99", RejectReason.BAD_STOP)
        self.time_in_force = int(TIME_OF.get(fields.get(b"59", b"0"), 0))
        if not self.time_in_force:
            self.time_in_force = int(TimeInForce.DAY)
            self.refuse_value(b"59")
        self.expire_ns = self._expiry(fields)
        self.post_only = self.trail = self.peg_offset = 0
        self._followed = b""  # the instruction (18) with the price that the order's follows
        self.ord_type = int(ORD_TYPE_OF.get(fields.get(b"40", b""), 0))
        if fields.get(b"40") == b"P":
            self._follow(fields)
        elif fields.get(b"40") in ON_CLOSE_42:
            self._wait_for_close(fields)
        if not self.ord_type:  # the log has no order without a type
            self.ord_type = int(OrdType.LIMIT)
            self.refuse_value(b"18" if fields.get(b"40") == b"P" else b"40")
        for instruction in fields.get(b"18", b"").split():
            if instruction == _POST_ONLY:
                self.post_only = int(PostOnly.CANCEL)
            elif instruction not in _NEUTRAL and instruction != self._followed:
                self.refuse_value(b"18")

    def refuse_value(self, tag: bytes) -> None:
        """Reject the order because the venue does not offer the value of this field."""
        self.unsupported_tag = self.unsupported_tag or tag
        self._refuse(RejectReason.NOT_OFFERED)

    def check_replace(self, *, has_rules_9: bool) -> None:
        """Reject a replace whose price or type the engine would not apply."""
        if self.price and self.ord_type in _WITHOUT_PRICE:
            self._refuse(RejectReason.TYPE_CHANGED if has_rules_9 else RejectReason.BAD_ORDER_TYPE)
        is_for_auction = self.time_in_force in _AUCTION_TIMES
        if self.ord_type == OrdType.MARKET and is_for_auction and not has_rules_9:
            self._refuse(RejectReason.NOT_OFFERED)

    def _wait_for_close(self, fields: Fields) -> None:
        if self.time_in_force != TimeInForce.DAY:
            self.refuse_value(b"59")
        self.ord_type = int(ON_CLOSE_42[fields[b"40"]])
        self.time_in_force = int(TimeInForce.AT_THE_CLOSE)

    def _refuse(self, reason: RejectReason) -> None:
        self.refuse = self.refuse or int(reason)

    def _quantity(self, fields: Fields, tag: bytes, scale: int) -> int:
        text = fields.get(tag)
        if text is None:
            return 0
        units = read_decimal(text, scale)
        if units is None or not 0 <= units <= ORDER_QTY_MAX:
            self._refuse(RejectReason.BAD_QUANTITY)
            return 0
        return units

    def _price(self, fields: Fields, tag: bytes, reason: RejectReason) -> int:
        text = fields.get(tag)
        if text is None:
            return 0
        units = read_decimal(text, self._price_scale)
        if units is None or abs(units) > _I64_MAX:
            self._refuse(reason)
            return 0
        return units

    def _expiry(self, fields: Fields) -> int:
        """The time in 126 for GTD orders, else 0. A date alone (432) has no time of day."""
        if self.time_in_force != TimeInForce.GTD:
            return 0
        time_ns = read_time(fields.get(b"126", b""))
        if time_ns is None:
            self._refuse(RejectReason.BAD_EXPIRE_TIME)
        return time_ns or 0

    def _follow(self, fields: Fields) -> None:
        """Read a peg, or a stop order whose price trails (40=P), with its distance (211). FIX adds
        that to the price that a peg follows; the log has how much more aggressive the order is.
        """
        for instruction in fields.get(b"18", b"").split():
            if instruction == _TRAILS or instruction in _PEGS:
                self._followed = instruction  # of two the other one is refused
        if self._followed == _TRAILS:
            limited = b"44" in fields
            self.ord_type = int(OrdType.TRAILING_STOP_LIMIT if limited else OrdType.TRAILING_STOP)
            self.trail = abs(self._distance(fields, _TRAIL_MAX, RejectReason.BAD_STOP))
            return
        self.ord_type = int(_PEGS.get(self._followed, 0))
        offset = self._distance(fields, _PEG_OFFSET_MAX, RejectReason.BAD_PEG)
        self.peg_offset = offset if _side(fields) < _SELL else -offset

    def _distance(self, fields: Fields, most: int, reason: RejectReason) -> int:
        distance = self._price(fields, b"211", reason)
        if abs(distance) > most:
            self._refuse(reason)
            return 0
        return distance


class Translator:
    """Makes the commands of one login of one session."""

    def __init__(
        self,
        *,
        session_id: int,
        conn_epoch: int,
        default_account_id: int,
        names: DirectoryIndex,
        day_began_ns: int = 0,
        unnamed: Container[bytes] = (),
    ) -> None:
        """`unnamed`: OrderIDs (37) of orders without a ClOrdID."""
        self.session_id = session_id
        self._day_began_ns = day_began_ns
        self._unnamed = unnamed
        self.conn_epoch = conn_epoch
        self.client_seq = 0  # of the last command
        self.default_account_id = default_account_id
        self.names = names

    def request(
        self, msg_type: bytes, fields: Fields, not_after_ns: int, parties: bytes = b""
    ) -> c.Named:
        """The command for a message of REQUESTS. Each report of its order repeats `parties`.
        Without them, the terms of a new order that lives for days are kept in their place, for
        gateways of the API; a replace without them changes nothing there.
        """
        command, echo = REQUESTS[msg_type](self, fields, not_after_ns), parties
        if isinstance(command.request, c.NewOrder):
            order = command.request
            if _is_unreadable(order):
                echo = with_unread(parties, fields)
            elif not echo:
                echo = kept_terms.text_of(order, command.client_order_id.decode("latin-1"))
        return msgspec.structs.replace(command, echo=echo) if echo else command

    def new_order(self, fields: Fields, not_after_ns: int) -> c.Named:
        return self._command(self._order(fields), fields, not_after_ns, None)

    def new_link(
        self, message: Fields, policy: int, listed: list[ListedOrder], not_after_ns: int
    ) -> c.NewLink:
        """NewOrderList (35=E)."""
        orders = tuple(self._order(one.fields) for one in listed)
        names = tuple(
            c.LinkName(fields[b"11"], with_unread(echo, fields) if _is_unreadable(order) else echo)
            for (fields, echo), order in zip(listed, orders, strict=True)
        )
        return c.NewLink(
            self.session_id, self.conn_epoch, self.count_command(), not_after_ns, policy, orders,
            names, _name_options(message), int(message[b"34"]),
            enter_before_ns=self._enter_before_ns(message),
        )  # fmt: skip

    def cancel_legs(self, message: Fields, legs: list[bytes], not_after_ns: int) -> list[c.Named]:
        """ListCancelRequest (35=K), which has no ClOrdID of its own.

        Only the last command has the MsgSeqNum, so the client resends a request that was cut short.
        """
        request = c.CancelOrder(0, 0, 0, 0, POLICY, 0, 0)
        return [
            c.Named(
                self.session_id, self.conn_epoch, self.count_command(), not_after_ns, request, b"",
                msg_seq=int(message[b"34"]) if leg == legs[-1] else 0,
                enter_before_ns=self._enter_before_ns(message),
                meant=c.Meant(leg, int(NameOption.ANY_NAME)), echo=with_list_id(message[b"66"]),
            )
            for leg in legs
        ]  # fmt: skip

    def look_up(self, order: OrderView, not_after_ns: int) -> c.Named:
        """A status query whose response has the order's ClOrdID and echo text."""
        meant = c.Meant(b"", 0, order.order_id, self.session_id, order.user_ref_num)
        return c.Named(
            self.session_id, self.conn_epoch, self.count_command(), not_after_ns,
            c.OrderStatusQuery(0, 0, 0, 0), LOOKUP_NAME, meant=meant,
        )  # fmt: skip

    def unsupported_tag(self, order: Fields) -> bytes:
        """The tag of an order's first field whose value is not offered, or b"" if there is none."""
        return self._read_terms(order)[1].unsupported_tag

    def _order(self, fields: Fields) -> c.NewOrder:
        instrument_id, terms = self._read_terms(fields)
        side = _side(fields)
        return c.NewOrder(
            0, 0, 0, 0, POLICY, 0, self._account(fields), instrument_id, side, terms.ord_type,
            terms.time_in_force, terms.qty, terms.price, b"", b"", terms.display,
            _capacity(fields), ord("N"), ord("N"), terms.refuse, terms.min_qty, 0, terms.post_only,
            terms.expire_ns, terms.display_qty, terms.stop_price, 0, terms.trail, terms.peg_offset,
        )  # fmt: skip

    def replace_order(self, fields: Fields, not_after_ns: int) -> c.Named:
        """OrderCancelReplaceRequest (35=G): 38 is the total, including the executed quantity."""
        _, terms = self._read_terms(fields)
        if b"55" not in fields:  # the units of its numbers are unknown
            terms.refuse = terms.refuse or int(RejectReason.UNKNOWN_INSTRUMENT)
        terms.check_replace(has_rules_9=self.names.views.rule_version >= RULES_OF_STATED_TYPES)
        request = c.ReplaceOrder(
            0, 0, 0, 0, POLICY, 0, 0, terms.time_in_force, terms.qty, terms.price, b"",
            terms.display, ord("N"), terms.refuse, terms.min_qty, 0, terms.post_only,
            terms.expire_ns, terms.display_qty, terms.stop_price, 0, terms.trail, terms.peg_offset,
            terms.ord_type,
        )  # fmt: skip
        return self._command(request, fields, not_after_ns, self._meant(fields))

    def cancel_order(self, fields: Fields, not_after_ns: int) -> c.Named:
        request = c.CancelOrder(0, 0, 0, 0, POLICY, 0, 0)
        return self._command(request, fields, not_after_ns, self._meant(fields))

    def query_order(self, fields: Fields, not_after_ns: int) -> c.Named:
        """OrderStatusRequest (35=H): 11 is the order's id."""
        asked = fields.get(b"11", b"")
        name = ASKED_MARK + (asked if len(asked) < TEXT_BYTES_MAX else b"")
        meant = c.Meant(asked, int(NameOption.ANY_NAME))
        return self._command(c.OrderStatusQuery(0, 0, 0, 0), fields, not_after_ns, meant, name=name)

    def mass_cancel(self, fields: Fields, not_after_ns: int) -> c.Named:
        """OrderMassCancelRequest (35=q): for the session's orders, or with 1 the account's."""
        kind = fields[b"530"]
        refuse = _OK if kind in {_OF_INSTRUMENT, _ALL} else _NOT_OFFERED
        policy, account_id = POLICY, 0
        if b"1" in fields:
            policy, account_id = POLICY | Policy.WHOLE_ACCOUNT, self._account(fields)
        request = c.MassCancel(
            0, 0, 0, 0, int(policy), 0, account_id, self._scope(fields, kind), _side_meant(fields),
            kind[:4], refuse,
        )  # fmt: skip
        return self._command(request, fields, not_after_ns, None)

    def _scope(self, fields: Fields, kind: bytes) -> int:
        """The instrument whose orders are meant; 0: all instruments."""
        symbol = fields.get(b"55")
        if other_orders.names_another_security(fields):
            return _NO_SUCH_ID
        if symbol is None and kind != _OF_INSTRUMENT:
            return 0
        return self.names.instruments.get(symbol or b"", _NO_SUCH_ID)

    def query_orders(self, fields: Fields, not_after_ns: int) -> c.Named:
        """OrderMassStatusRequest (35=AF): for an account's live orders; 54 and 55 narrow it."""
        request = c.OrderStatusQuery(
            0, 0, 0, 0, int(Policy.WHOLE_ACCOUNT), self._account(fields),
            self._scope(fields, fields[b"585"]), _side_meant(fields),
        )  # fmt: skip
        name = QUESTION_MARK + fields[b"584"]
        return self._command(request, fields, not_after_ns, None, name=name)

    def count_command(self) -> int:
        self.client_seq += 1
        return self.client_seq

    def _command(
        self,
        request: c.NewOrder | c.ReplaceOrder | c.CancelOrder | c.MassCancel | c.OrderStatusQuery,
        fields: Fields,
        not_after_ns: int,
        meant: c.Meant | None,
        *,
        name: bytes = b"",
    ) -> c.Named:
        return c.Named(
            self.session_id, self.conn_epoch, self.count_command(), not_after_ns, request,
            name or fields.get(b"11", b""), _name_options(fields),
            int(fields[b"34"]), enter_before_ns=self._enter_before_ns(fields), meant=meant,
        )  # fmt: skip

    def _enter_before_ns(self, fields: Fields) -> int:
        """After this time the request has no effect; 0: it is of today, and has no limit. A client
        that was away overnight sends requests of the day before again, which must not enter.
        """
        first_ns = read_time(fields.get(b"122", b"")) if fields.get(b"43") == b"Y" else None
        return 0 if first_ns is None or first_ns >= self._day_began_ns else max(first_ns, 1)

    def _read_terms(self, fields: Fields) -> tuple[int, _Terms]:
        instrument_id = self.names.instruments.get(fields.get(b"55", b""), 0)
        price_scale, quantity_scale = self.names.scales.get(instrument_id, (4, 0))
        terms = _Terms(fields, price_scale, quantity_scale)
        for tag in _CURRENCIES:
            if tag in fields and not self._is_currency_of(instrument_id, fields[tag]):
                terms.refuse_value(tag)
        return instrument_id, terms

    def _is_currency_of(self, instrument_id: int, code: bytes) -> bool:
        views = self.names.views
        if not instrument_id:
            return True  # refused as unknown
        currency_id = views.instruments[instrument_id - 1].currency_id
        return views.currencies[currency_id - 1].code.encode() in {b"", code}

    def _account(self, fields: Fields) -> int:
        """The account's id; 0, which the log refuses, for an unknown name."""
        name = fields.get(b"1")
        return self.default_account_id if name is None else self.names.accounts.get(name, 0)

    def _meant(self, fields: Fields) -> c.Meant:
        """The order that 41 names; it must also be of the request's instrument and side. If 37
        names an order without a client order id, the result is a name that no order has.
        """
        account, symbol, name = fields.get(b"1"), fields.get(b"55"), fields.get(b"41", b"")
        if fields.get(b"37") in self._unnamed:
            name = (UNNAMED + name.removeprefix(UNNAMED))[:TEXT_BYTES_MAX]
        return c.Meant(
            name,
            account_id=self.names.accounts.get(account, _NO_SUCH_ID) if account else 0,
            instrument_id=self.names.instruments.get(symbol, _NO_SUCH_ID) if symbol else 0,
            side=_side(fields),
        )


def _is_unreadable(order: c.NewOrder) -> bool:
    """Whether the command lacks a value of the request, which its rejection has to repeat."""
    return bool(order.refuse_reason) or not order.instrument_id or not order.account_id


def _name_options(fields: Fields) -> int:
    return int(NameOption.ANSWERS_REPEAT) if fields.get(b"97") == b"Y" else 0


def _side(fields: Fields) -> int:
    """FIX 54: a digit for the sides of this venue; others go to the log as their character."""
    value = fields.get(b"54", b"0")
    return int(value) if value.isdigit() else value[0]


def _side_meant(fields: Fields) -> int:
    """The side of a request about many orders; 0: both. An unknown side must not mean both."""
    return _side(fields) or (_NO_SUCH_SIDE if b"54" in fields else 0)


def _capacity(fields: Fields) -> int:
    if b"47" in fields:
        return _RULES_80A.get(fields[b"47"], _OTHER_CAPACITY)
    return _CAPACITIES.get(fields.get(b"528", b""), _OTHER_CAPACITY)


REQUESTS: Final = {
    b"D": Translator.new_order,
    b"F": Translator.cancel_order,
    b"G": Translator.replace_order,
    b"H": Translator.query_order,
    b"q": Translator.mass_cancel,
    b"AF": Translator.query_orders,
}
