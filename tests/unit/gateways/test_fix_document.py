"""docs/protocols/fix.md has the codes of refused orders as they are sent."""

import re
from pathlib import Path

from oms.gateways.fix.order_lists import CANCEL_FIELDS, LIST_FIELDS, ORDER_FIELDS
from oms.gateways.fix.other_orders import OTHER_SECURITY, OTHER_TERMS
from oms.gateways.fix.parties import PARTY_TAGS
from oms.gateways.fix.reasons import ord_rej_reason, text_of
from oms.gateways.fix.texts import CURRENT
from oms.messages.reasons import NameReject, RejectReason

PAGE = Path(__file__).parents[3] / "docs" / "protocols" / "fix.md"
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


def test_the_page_lists_the_fields_for_other_securities_and_terms():
    section = PAGE.read_text(encoding="utf-8").partition("### Identifying an instrument\n")[2]
    lists = re.findall(r"(?m)(?:^\* .*\n)+", section.partition("\n#")[0])
    shown = [dict(re.findall(rb"\((\d+)\)(?: = `(\w+)`)?", text.encode())) for text in lists]
    assert shown == [OTHER_SECURITY, OTHER_TERMS]


def test_the_page_names_every_supported_field_of_a_list():
    section = PAGE.read_text(encoding="utf-8").partition("### Fields of a list\n")[2]
    shown = set(re.findall(rb"\b\d+\b", section.partition("\n#")[0].encode()))
    described_elsewhere = OTHER_SECURITY.keys() | OTHER_TERMS.keys() | PARTY_TAGS
    assert shown >= (LIST_FIELDS | ORDER_FIELDS | CANCEL_FIELDS).keys() - described_elsewhere
