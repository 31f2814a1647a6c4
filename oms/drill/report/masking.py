"""Makes a program's text safe for a report: printable, of bounded length and without secrets.

A secret is recognized by its value if the drill or the environment has it, and otherwise by the
name in front of it. Masking comes before shortening, so that no part of a secret remains.
"""

import re
from collections.abc import Iterable, Mapping
from typing import Final

LINE_MAX: Final = 500
_MASK: Final = "***"
_VARIABLE_LENGTH_MIN: Final = 8  # A shorter value is more likely a setting than a secret.
_SECRET_VARIABLE: Final = re.compile(r"SECRET|PASSW|PASSPHRASE|TOKEN|KEY($|_ID$)", re.IGNORECASE)
_LABEL: Final = r"(?:secret|secret.?key|password|passphrase|token|signature|api.?key)"
_NAMED_SECRET: Final = re.compile(
    rf"""({_LABEL}\\?["']?\s?[=:]\s?\\?["']?|--[a-z-]{{0,20}}{_LABEL}\s'?|Bearer\s"""
    r"""|[\x01|](?:554|925|96)=)[^\s\x01|"'&,;\\]+""",
    re.IGNORECASE,
)
_COLOR: Final = re.compile(r"\x1b\[[0-9;]*[A-Za-z]")


class Masker:
    """Masks the given secrets, and those in environment variables with telling names."""

    def __init__(self, secrets: Iterable[str], environment: Mapping[str, str]) -> None:
        values = [
            value
            for name, value in environment.items()
            if _SECRET_VARIABLE.search(name) and len(value) >= _VARIABLE_LENGTH_MIN
        ]
        patterns = [
            re.escape(one)
            if len(one) >= _VARIABLE_LENGTH_MIN
            else rf"(?<!\w){re.escape(one)}(?!\w)"
            for one in sorted([*secrets, *values], key=len, reverse=True)
        ]
        self._known = re.compile("|".join(patterns))

    def masked(self, text: str) -> str:
        """Mask the secrets, and escape every control character except the line break."""
        text = _NAMED_SECRET.sub(rf"\1{_MASK}", self._known.sub(_MASK, _COLOR.sub("", text)))
        if text.isprintable():
            return text
        text = text.replace("\x01", "|").expandtabs(4)
        return "".join(c if c.isprintable() or c == "\n" else ascii(c)[1:-1] for c in text)

    def line(self, text: str) -> str:
        text = self.masked(text).replace("\n", r"\n")
        return text if len(text) <= LINE_MAX else f"{text[:LINE_MAX]}..."
