"""docs/protocols/fix.md has the codes of refused orders as they are sent."""

import re
from pathlib import Path

from oms.gateways.fix.reasons import ord_rej_reason, text_of
from oms.gateways.fix.texts import CURRENT
from oms.messages.reasons import NameReject, RejectReason

PAGE = Path(__file__).parents[4] / "docs" / "protocols" / "fix.md"
ROW = re.compile(r"^\| (\d+) \| (\d+) \| ([`A-Z_, ]+) \|$", re.MULTILINE)


def test_each_reason_stands_behind_the_codes_that_are_sent() -> None:
    """In FIX 4.4 and 4.2, by the name that its text (58) begins with."""
    rows = ROW.findall(PAGE.read_text(encoding="utf-8"))
    shown = [
        (name, int(new), int(old)) for new, old, names in rows for name in re.findall(r"\w+", names)
    ]
    codes = [code for code in sorted(map(int, (*RejectReason, *NameReject))) if code]
    texts = {code: text_of(CURRENT, code, (4, 0)).decode().split(": ", 1) for code in codes}
    sent = {
        (name, ord_rej_reason(code, is_42=False), ord_rej_reason(code, is_42=True))
        for code, (name, *words) in texts.items()
        if words not in ([], [name])  # an administrator's have none
    }
    assert len(shown) == len(sent)
    assert set(shown) == sent
