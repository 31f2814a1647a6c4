"""Decides which fields of V, x and e the gateway accepts, and which instrument they identify.

Called by `requests.py`. Pure. Promises: a field is honored, is harmless, or causes a rejection that
names it. A field that is in none of the tables here is rejected, so a field that a dictionary gains
is never ignored by accident. docs/protocols/fix_market_data.md lists the harmless fields.
"""

from collections.abc import Iterable
from typing import Final

from oms.config.fix import USER_TAGS_FROM
from oms.gateways.fix.dictionary import Dictionary
from oms.gateways.fix.listing import Listing
from oms.gateways.fix_md.market import Instrument, Market
from oms.wire.fix import Field

Fields = dict[bytes, bytes]

NO_SYMBOL: Final = b"[N/A]"  # This value of Symbol (55) leaves the choice to SecurityID (48).
_EXCHANGE_SYMBOL: Final = b"8"  # SecurityIDSource (22)
_COMMON_STOCK: Final = b"ES"  # The CFICode (461) of every instrument begins with these letters.

_OF_EVERY_REQUEST: Final = frozenset((b"15", b"22", b"48", b"55", b"128", b"207", b"263", b"461"))
HONORED: Final = {
    b"V": _OF_EVERY_REQUEST | {b"146", b"262", b"264", b"265", b"267", b"269"},
    b"x": _OF_EVERY_REQUEST | {b"320", b"559", b"1301"},
    b"e": _OF_EVERY_REQUEST | {b"324", b"1301"},
}
# These fields are accepted only with the value that describes what the gateway does anyway.
ONLY_VALUES: Final = {
    b"63": b"0", b"167": b"CS", b"231": b"1", b"266": b"Y", b"460": b"5", b"547": b"N",
}  # fmt: skip
HARMLESS: Final = frozenset(
    b"%d" % tag
    for tags in (
        (58, 354, 355),  # texts
        (106, 107, 348, 349, 350, 351),  # descriptions of the instrument
        (447, 448, 452, 453, 523, 802, 803, 2376),  # the Parties component
        (50, 57, 115, 116, 129, 142, 143, 144, 145, 370, 627, 628, 629, 630),  # routing
        (89, 93, 97, 212, 213, 347, 369, 1129, 1156),  # the rest of the header and the trailer
    )
    for tag in tags
)
# The framing and the conversation have already applied these fields.
OF_SESSION: Final = frozenset(b"%d" % tag for tag in (8, 9, 10, 34, 35, 43, 49, 52, 56, 122, 1128))


class Unsupported(Exception):
    """A request cannot be served because of the field with this tag."""

    def __init__(self, tag: bytes, text: str, *, is_unknown_security: bool = False) -> None:
        super().__init__(text)
        self.tag = tag
        self.text = text
        self.is_unknown_security = is_unknown_security


class RequestFields:
    """The checks for the requests of one session."""

    def __init__(self, dictionary: Dictionary, listing: Listing, market: Market) -> None:
        self._dictionary = dictionary
        self._listing = listing
        self._market = market

    def problem(self, tag: bytes, text: str, *, is_unknown_security: bool = False) -> Unsupported:
        """An exception whose text begins with the name of the field."""
        text = f"{self._dictionary.label(tag)} {text}"
        return Unsupported(tag, text, is_unknown_security=is_unknown_security)

    def check(self, fields: Iterable[Field], message: Fields) -> None:
        """Check all fields of a request, including those in groups. Raises: Unsupported."""
        msg_type, exchanges = message[b"35"], self._listing.exchanges
        for tag, value in fields:
            if tag in HARMLESS or tag in OF_SESSION or int(tag) >= USER_TAGS_FROM:
                continue
            if tag in ONLY_VALUES:
                if value != ONLY_VALUES[tag]:
                    raise self.problem(tag, f"must be {ONLY_VALUES[tag].decode()}")
            elif tag not in HONORED[msg_type]:
                raise self.problem(tag, "is not supported")
            elif tag == b"128" and value not in {message[b"56"], *exchanges}:
                raise self.problem(tag, "must be the venue's CompID or one of its exchanges")
            elif tag in {b"207", b"1301"} and value not in exchanges:
                raise self._unknown(tag, value, "is not an exchange of this venue")
            elif tag == b"461" and not value.startswith(_COMMON_STOCK):
                raise self._unknown(tag, value, "is not the code of a common stock")

    def instrument(self, fields: Fields) -> Instrument:
        """The one instrument that a request or an entry identifies. Raises: Unsupported."""
        symbol = self.symbol(fields)
        if symbol is None:
            raise self.problem(b"55", "or SecurityID (48) is required", is_unknown_security=True)
        instrument = self._market.instruments.get(symbol)
        if instrument is None:
            tag = b"48" if b"48" in fields else b"55"
            raise self._unknown(tag, fields[tag], "is unknown")
        if not has_currency(instrument, fields):
            raise self._unknown(b"15", fields[b"15"], f"is not the currency of {symbol}")
        return instrument

    def symbol(self, fields: Fields) -> str | None:
        """The symbol in 55, or that of 48 and 22; None without either. Raises: Unsupported."""
        symbol = fields.get(b"55", NO_SYMBOL)
        security_id, source = fields.get(b"48"), fields.get(b"22")
        if security_id is None:
            if source is not None:
                raise self.problem(b"22", "requires SecurityID (48)")
            return None if symbol == NO_SYMBOL else symbol.decode("latin-1")
        if symbol == NO_SYMBOL:
            return self._symbol_of(security_id, source or _EXCHANGE_SYMBOL)
        ids = self._listing.with_isins(self._market.isins).ids_of(symbol)
        listed = (one.value for one in ids if source in {None, one.source})
        if security_id != symbol and security_id not in listed:
            raise self._unknown(b"48", security_id, "does not identify the Symbol (55)")
        return symbol.decode("latin-1")

    def _symbol_of(self, security_id: bytes, source: bytes) -> str:
        if source == _EXCHANGE_SYMBOL:
            return security_id.decode("latin-1")
        listing = self._listing.with_isins(self._market.isins)
        symbol = listing.symbol_of(value=security_id, source=source)
        if symbol is None:
            text = f"is unknown for source {source.decode('latin-1')}"
            raise self._unknown(b"48", security_id, text)
        return symbol.decode()

    def _unknown(self, tag: bytes, value: bytes, text: str) -> Unsupported:
        return self.problem(tag, f"{value.decode('latin-1')} {text}", is_unknown_security=True)


def has_currency(instrument: Instrument, fields: Fields) -> bool:
    """Whether the instrument is traded in the request's Currency (15), if it has one."""
    return fields.get(b"15") in {None, instrument.currency.encode()}
