"""Converts the cells of a trader's row to the fields of `AddTrader`. Pure.

Called by the planning of an import. Every spelling of a value gives the same field, so a list can
be saved again between two runs. A number with two possible meanings is rejected.
"""

import re
from collections.abc import Iterable
from typing import Final

from oms.admin.importing.sheet import Sheet, shown
from oms.admin.names import BLANKS, Names
from oms.admin.passwords import check_password
from oms.messages import views
from oms.runtime.datafiles.text import DELIMITERS

_CELL_LENGTH_MAX: Final = 1_024
_GROUP_DIGITS: Final = 3
_DOUBTFUL: Final = re.compile(r"([1-9]\d{0,2})([.,])(\d{3})", re.ASCII)
_NUMBER: Final = re.compile(
    r"(0?|[1-9]\d*|[1-9]\d{0,2}([., ])\d{3}(?:\2\d{3})*)(?:(?!\2)[.,](\d+))?", re.ASCII
)
_SCIENTIFIC: Final = re.compile(r"\d([.,]\d+)?E[+-]\d+", re.IGNORECASE)
_DECIMAL_COMMA: Final = re.compile(r"\d,(\d{1,2}|\d{4})\b|\.\d{3}[.,]\d|\b0,\d")
_HOLDING: Final = re.compile(r"([^\s=,;|][^=]*?)\s*=\s*([^=]*\d)(?:[\s,;|]+|$)")
_CURRENCIES: Final = {"$": "USD CAD AUD NZD SGD HKD", "€": "EUR", "£": "GBP", "¥": "JPY CNY"}
_YES: Final = ("yes", "y", "true", "1", "x", "on", "ja", "wahr")
_NO: Final = ("no", "n", "false", "0", "off", "nein", "falsch")


class CellReader:
    """Reads the cells of one file for one venue."""

    def __init__(self, sheet: Sheet, directory: views.Directory) -> None:
        self._names = Names(directory)
        self._symbols = _spellings(one.symbol for one in directory.instruments)
        self._participants = _spellings(self._names.participants().values())
        numbers = (row.cells.get(name, "") for row in sheet.rows for name in ("cash", "shares"))
        has_decimal_comma = any(map(_DECIMAL_COMMA.search, numbers))
        self._has_decimal_points = sheet.delimiter == "," and not has_decimal_comma

    def value(self, column: str, text: str) -> object:
        """Return the value of a cell that is not empty. Raises: ValueError, InvalidField."""
        # A list of holdings can have any length, so the limit applies to each of its parts.
        parts = text.split("=") if column == "shares" else [text]
        if max(map(len, parts)) > _CELL_LENGTH_MAX:
            raise ValueError(f"the cell has more than {_CELL_LENGTH_MAX:,} characters")
        readers = {
            "name": _name,
            "account": _name,
            "participant": self._participant,
            "cash": self._cash,
            "shares": self._shares,
            "short_limit": self._whole_number,
            "short_collateral": _boolean,
            "password": _password,
            "cancel_on_disconnect": _boolean,
        }
        return readers[column](text)

    def _participant(self, text: str) -> str:
        """Return the spelling of an existing participant, or else the name in capital letters."""
        if text.isdigit() and text not in self._participants:
            raise ValueError(f"{shown(text)} is a number; write a name, such as GROUP {text}")
        return _spelled(_ascii(text), self._participants)

    def _cash(self, text: str) -> str:
        code = self._names.currency(None).code
        for sign, codes in _CURRENCIES.items():
            if sign in text and code not in codes:
                raise ValueError(f"{shown(text)} is not in the venue's first currency, {code}")
        return self._number(text.strip("".join(_CURRENCIES)).strip())

    def _whole_number(self, text: str) -> int:
        number = self._number(text)
        if "." in number:
            raise ValueError(f"{shown(text)} is not a whole number")
        return int(number)

    def _shares(self, text: str) -> dict[str, str]:
        shares, position = dict[str, str](), 0
        while position < len(text):
            match = _HOLDING.match(text, position)
            if match is None:
                raise ValueError(
                    f"{shown(text.splitlines()[0])} is not a list of SYMBOL=QUANTITY, such as"
                    " ALDER=500 ELM=20"
                )
            symbol, position = _spelled(match[1], self._symbols), match.end()
            if symbol in shares:
                raise ValueError(f"the symbol {symbol} appears twice")
            shares[symbol] = self._number(match[2], self._names.instrument(symbol).quantity_scale)
        return shares

    def _number(self, text: str, decimals: int = 0) -> str:
        """Return a plain decimal. `decimals` is the number of places that the value usually has."""
        if _SCIENTIFIC.fullmatch(text):
            raise ValueError(f"{text} may have been rounded; format the cell to show all digits")
        if text == "-":  # The accounting format shows zero in this way.
            return "0"
        if re.fullmatch(r"0\d+(\.\d+)?", text):
            raise ValueError(f"{text} has a leading zero; an amount may have been split at a comma")
        if doubtful := _DOUBTFUL.fullmatch(text):
            before, mark, after = doubtful.groups()
            if not self._has_decimal_points or (mark == ".") != (decimals >= _GROUP_DIGITS):
                raise ValueError(
                    f"{text} is ambiguous; write {before}{after}, or {text}0 if the"
                    f" {'point' if mark == '.' else 'comma'} is a decimal separator"
                )
            text = before + after if mark == "," else f"{text}0"
        match = _NUMBER.fullmatch(re.sub(r"[^\S\r\n]|['\u2019]", " ", text.removeprefix("+")))
        if match is None or not match[0]:
            raise ValueError(f"{shown(text)} is not a number of 0 or more, such as 2500 or 2500.50")
        whole, fraction = re.sub(r"\D", "", match[1]) or "0", (match[3] or "").rstrip("0")
        return f"{whole}.{fraction}" if fraction else whole


def _spellings(names: Iterable[str]) -> dict[str, set[str]]:
    found: dict[str, set[str]] = {}
    for name in names:
        found.setdefault(name.strip(BLANKS).upper(), set()).add(name.strip(BLANKS))
    return found


def _spelled(text: str, spellings: dict[str, set[str]]) -> str:
    known = sorted(spellings.get(text.upper(), [text.upper()]))
    if text not in known and len(known) > 1:
        raise ValueError(f"{shown(text)} is ambiguous; write {' or '.join(known)}")
    return text if text in known else known[0]


def _ascii(text: str) -> str:
    if not (text.isascii() and text.isprintable()):
        raise ValueError(
            f"{shown(text)} must consist of printable ASCII characters; use the letters A to Z"
            " without accents, such as UE for Ü"
        )
    return text


def _name(text: str) -> str:
    if any(character in text for character in f'{DELIMITERS}"') or text.startswith("'"):
        raise ValueError(f"{shown(text)} contains a delimiter or a quote")
    return _ascii(text).upper()


def _password(text: str) -> str:
    if not (text.isascii() and text.isprintable()):
        raise ValueError("the password must consist of printable ASCII characters")
    if _SCIENTIFIC.fullmatch(text) or re.fullmatch(r"#([A-Z/0]+[!?]|N/?[AVDB]|#+)|Err:\d+", text):
        raise ValueError("the cell has an error value or a rounded number; enter it as text")
    check_password(text)
    return text


def _boolean(text: str) -> bool:
    if text.lower() not in {*_YES, *_NO}:
        raise ValueError(f"{shown(text)} is neither yes nor no")
    return text.lower() in _YES
