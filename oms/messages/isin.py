"""Validates an International Securities Identification Number (ISIN), as ISO 6166 defines it.

Called by the reference engine and by the administration. Pure. An ISIN has two capital letters,
nine capital letters or digits, and a check digit. The country code is not compared with a list.
"""

import re
from typing import Final

_FORM: Final = re.compile(r"[A-Z]{2}[A-Z0-9]{9}[0-9]")


def is_isin(text: str) -> bool:
    """Return whether the text has the form of an ISIN, and the right check digit."""
    return _FORM.fullmatch(text) is not None and int(text[-1]) == _check_digit(text[:-1])


def check_isin(text: str, what: str) -> None:
    """Raise ValueError, with `what` as the subject of the message, unless the text is an ISIN."""
    if _FORM.fullmatch(text) is None:
        raise ValueError(
            f"{what}: {text!r} is not a valid ISIN; use two capital letters, nine capital letters"
            " or digits, and the check digit"
        )
    if not is_isin(text):
        raise ValueError(
            f"{what}: {text} does not match its check digit; compare the ISIN with its source"
        )


def _check_digit(body: str) -> int:
    """Apply the Luhn formula, after each letter is replaced by a number from 10 to 35."""
    digits = "".join(str(int(character, 36)) for character in body)
    total = 0
    for place, digit in enumerate(reversed(digits)):
        weight = 1 if place % 2 else 2
        total += sum(divmod(int(digit) * weight, 10))
    return -total % 10
