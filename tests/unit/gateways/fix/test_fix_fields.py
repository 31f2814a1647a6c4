"""Every field of every request is classified, and the manual agrees with the classification.

`test_fix_field_effects.py` shows the effect of each honored field.
"""

import functools
import re
from collections import Counter
from pathlib import Path

import pytest

from oms.gateways.fix import request_fields
from oms.gateways.fix.dictionary import read_table
from oms.gateways.fix.list_requests import LIST_REQUESTS
from oms.gateways.fix.listing import NOTHING_LISTED
from oms.gateways.fix.objections import noted_text
from oms.gateways.fix.request_fields import HARMLESS_ROWS, HONORED_ROWS, RULES, Use
from oms.gateways.fix.screening import screen
from oms.gateways.fix.translate import REQUESTS, ListedOrder, Translator
from oms.gateways.fix.versions import VERSIONS
from oms.messages.reasons import RejectReason
from oms.venue.link.directory import DirectoryIndex
from tests.support.link_venue import LinkVenue
from tests.unit.gateways.fix_line import DICTIONARIES

PAGE = Path(__file__).parents[4] / "docs" / "protocols" / "fix.md"
ACCEPTED = sorted(LIST_REQUESTS | REQUESTS.keys())
TABLES = {name: read_table(version.name.lower()) for name, version in VERSIONS.items()}
EVERY_REQUEST = [
    (version, msg_type)
    for version, table in TABLES.items()
    for msg_type in ACCEPTED
    if msg_type.decode() in table.messages
]
REQUEST = {
    b"34": b"2", b"11": b"b", b"41": b"a", b"55": b"OAK", b"54": b"1", b"38": b"10", b"40": b"2",
    b"44": b"99", b"66": b"L", b"530": b"7", b"584": b"Q", b"585": b"7",
}  # fmt: skip


@functools.cache
def tags_of(version, msg_type):
    """All tags that the dictionary allows, with those of the header and of nested groups."""
    table = TABLES[version]
    message = table.messages[msg_type.decode()]
    groups = table.groups | message.groups
    tags = [*table.header, *table.trailer, *message.required, *message.optional]
    for tag in tags:
        tags.extend(member for member in groups.get(str(tag), ()) if member not in tags)
    return [b"%d" % tag for tag in tags]


def tags_with(use, version, msg_type):
    return [tag for tag in tags_of(version, msg_type) if RULES[msg_type][tag].use is use]


@functools.cache
def names():
    return DirectoryIndex(LinkVenue().engine.directory())


def translated(version, msg_type, more):
    """The commands for a plain request with more fields, or the objection to a list request."""
    fields = {tag: value for tag, value in REQUEST.items() if tag in tags_of(version, msg_type)}
    fields |= more
    translator = Translator(
        session_id=2, conn_epoch=1, default_account_id=1, names=names(),
        label=DICTIONARIES[version].label,
    )  # fmt: skip
    if msg_type == b"E":
        link = translator.new_link(fields, 0, [ListedOrder(fields, b"")], 0)
        return translator.objection_to(fields) or link
    if msg_type == b"K":
        return screen(b"K", fields, NOTHING_LISTED) or translator.cancel_legs(fields, [b"a"], 0)
    return translator.request(msg_type, fields, 0)


def text_of_rejection(version, msg_type, more):
    """The text that names the field. The command must be one that the engine rejects."""
    found = translated(version, msg_type, more)
    if msg_type in LIST_REQUESTS:
        return found.text(DICTIONARIES[version].label)
    if msg_type == b"AF":
        assert found.request.instrument_id not in {0, *names().symbols}
        reason = RejectReason.UNKNOWN_INSTRUMENT
    elif msg_type == b"H":
        assert found.meant.client_order_id == b""
        reason = RejectReason.UNKNOWN_ID
    else:
        reason = RejectReason(found.request.refuse_reason)
    code, _, text = noted_text(found.echo, reason).decode().partition(": ")
    assert code == reason.name
    return text


@pytest.mark.parametrize(("version", "msg_type"), EVERY_REQUEST)
def test_every_field_of_the_dictionary_is_classified(version, msg_type):
    unclassified = [tag for tag in tags_of(version, msg_type) if tag not in RULES[msg_type]]
    assert [DICTIONARIES[version].label(tag) for tag in unclassified] == []


def test_the_table_has_each_field_once_and_no_field_that_no_request_has():
    assert sorted(RULES) == ACCEPTED
    rows = request_fields.ROWS
    pairs = Counter(
        (kind, tag) for row in rows for kind in row.msg_types.split() for tag in row.tags
    )
    assert [pair for pair, count in pairs.items() if count > 1] == []
    defined = {int(tag) for request in EVERY_REQUEST for tag in tags_of(*request)}
    assert {tag for _, tag in pairs} == defined


@pytest.mark.parametrize(("version", "msg_type"), EVERY_REQUEST)
def test_a_harmless_field_changes_nothing(version, msg_type):
    plain = translated(version, msg_type, {})
    for tag in tags_with(Use.HARMLESS, version, msg_type):
        assert translated(version, msg_type, {tag: b"7"}) == plain, tag


@pytest.mark.parametrize(("version", "msg_type"), EVERY_REQUEST)
def test_a_rejected_field_is_named_with_its_tag_and_value(version, msg_type):
    plain = translated(version, msg_type, {})
    for tag in tags_with(Use.REJECTED, version, msg_type):
        name = TABLES[version].fields[tag.decode()].split()[0]
        text = text_of_rejection(version, msg_type, {tag: b"77"})
        assert text.partition(",")[0] == f"{name} ({tag.decode()}) is 77"
        for value in RULES[msg_type][tag].accepted:
            assert translated(version, msg_type, {tag: value}) == plain, tag


@pytest.mark.parametrize("msg_type", ACCEPTED)
def test_a_field_that_is_not_classified_is_rejected(msg_type, monkeypatch):
    monkeypatch.delitem(RULES[msg_type], b"50")
    assert text_of_rejection(b"FIX.4.4", msg_type, {b"50": b"x"}) == "SenderSubID (50) is x"


def section(heading):
    return PAGE.read_text(encoding="utf-8").partition(f"### {heading}\n")[2].partition("\n#")[0]


def fields_in(text):
    """The tags in a text, each of which must follow its name in some version."""
    found = re.findall(r"(\w+) \((\d+)\)", text)
    for name, tag in found:
        assert any(table.fields.get(tag, "").startswith(f"{name} ") for table in TABLES.values())
    return [int(tag) for _, tag in found]


def defined(pairs):
    """Keep the pairs of a message type and a tag that some version defines."""
    known = {(kind.decode(), int(tag)) for one, kind in EVERY_REQUEST for tag in tags_of(one, kind)}
    return set(pairs) & known


@pytest.mark.parametrize(
    ("heading", "rows"), [("Harmless fields", HARMLESS_ROWS), ("Honored fields", HONORED_ROWS)]
)
def test_the_manual_lists_the_fields(heading, rows):
    shown = set()
    for requests, fields in re.findall(r"(?m)^\| (All|`.*?) \| (.*?) \|", section(heading)):
        kinds = re.findall(r"`(\w+)`", requests) or [kind.decode() for kind in ACCEPTED]
        shown |= {(kind, tag) for kind in kinds for tag in fields_in(fields)}
    table = {(kind, tag) for row in rows for kind in row.msg_types.split() for tag in row.tags}
    assert defined(shown) == defined(table)
    assert {tag for _, tag in shown} == {tag for _, tag in table}


def test_only_status_requests_ignore_fields_that_the_manual_does_not_list():
    """They ignore what other requests reject, except that `AF` rejects another security."""
    listed = {
        (kind, tag) for row in HARMLESS_ROWS for kind in row.msg_types.split() for tag in row.tags
    }
    for kind, rules in RULES.items():
        others = {
            tag
            for tag, rule in rules.items()
            if rule.use is Use.HARMLESS and (kind.decode(), int(tag)) not in listed
        }
        reasons = {
            b"H": {RejectReason.NOT_OFFERED, RejectReason.UNKNOWN_INSTRUMENT},
            b"AF": {RejectReason.NOT_OFFERED},
        }.get(kind, set())
        rejected = {tag: rule for tag, rule in RULES[b"D"].items() if rule.use is Use.REJECTED}
        assert others == {tag for tag, rule in rejected.items() if rule.reason in reasons}


def test_the_manual_lists_the_accepted_values():
    shown = {
        b"%d" % tag: tuple(value.encode() for value in re.findall(r"`(\w+)`", values))
        for values, fields in re.findall(r"(?m)^\| (`.*?) \| (.*?) \|", section("Rejected fields"))
        for tag in fields_in(fields)
    }
    assert shown == {tag: rule.accepted for tag, rule in RULES[b"D"].items() if rule.accepted}
