"""docs/protocols/ouch.md is what client authors trust: its tables follow the code."""

import re
from pathlib import Path

from oms import bounds
from oms.messages.reasons import OUCH_REJECT_CODE, RejectReason

PAGE = (Path(__file__).parents[4] / "docs" / "protocols" / "ouch.md").read_text()


def test_the_reject_codes_are_the_enums() -> None:
    """Every reason an order can be refused for stands behind its code, and the codes rise."""
    rows = re.findall(r"^\| 0x([0-9A-F]{2}) \| ([`A-Z_, ]+) \|$", PAGE, re.MULTILINE)
    shown = [(int(code, 16), name) for code, names in rows for name in re.findall(r"\w+", names)]
    codes = {reason: code for reason, code in OUCH_REJECT_CODE.items() if reason in RejectReason}
    rising = sorted(codes, key=lambda reason: (codes[reason], reason))
    assert shown == [(codes[reason], reason.name) for reason in rising]


def test_bounds_on_the_page_are_the_bounds() -> None:
    """A number that is written twice is compared."""
    for text in (
        f"{bounds.CONNECTIONS_MAX:,} connections",
        f"{bounds.SESSION_IN_FLIGHT_MAX:,} commands",
        f"{bounds.CLIENT_FRAME_BYTES_MAX:,} bytes",
        f"{bounds.SEND_BUFFER_BYTES_MAX >> 20} MiB",
    ):
        assert text in PAGE, text
