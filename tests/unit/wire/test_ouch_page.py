"""docs/protocols/ouch.md is enough to write a client: its layouts and example bytes are the
codec's, and its example client trades at a real gateway.
"""

import re
import struct
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from oms.admin.samples import demo_config
from oms.local.venue import LocalVenue
from oms.messages.enums import DayLimit
from oms.messages.reasons import LinkFault, RejectReason
from oms.wire import ouch, soupbin
from oms.wire.appendage import Option, Tag, parse_appendage
from oms.wire.link_fields import LinkFields, link_options

PAGE = (Path(__file__).parents[3] / "docs" / "protocols" / "ouch.md").read_text(encoding="utf-8")


def between(begin, end):
    return PAGE.partition(begin)[2].partition(end)[0]


PACKETS = between("\n### SoupBinTCP packets\n", "\n### ")
FROM_YOU = between("\n### Inbound messages\n", "\n### ")
TO_YOU = between("\n### Outbound messages\n", "\n### ")
APPENDAGE = between("\n### Appendage\n", "\n### ")
CLIENT = between("<<'END'\n", "\nEND\n")
SESSION = re.findall(r"^[<>] .*", PAGE, re.MULTILINE)
PASSWORD = "SECRET"
BEGINS = {PACKETS: 3, FROM_YOU: 1, TO_YOU: 1}  # offset of the first field
TYPES = {"": "number", "c": "character", "p": "price", "t": "text", "l": "text on the left"}
NAMES = {  # on the page, and in the codec where that has another name
    "timestamp": "timestamp_ns",
    "OrigUserRefNum": "orig_user_ref_num",
    "UserRefNum": "user_ref_num",
    "next-UserRefNum": "next_user_ref_num",
    "ClOrdID": "cl_ord_id",
    "quantity": "qty",
    "prevented-quantity": "prevented_qty",
    "order-reference-number": "order_id",
    "match-number": "match_id",
}
ENDS = {(): (), (None,): ("({})",), (b"",): ("{}",)}  # by the default of its appendage


def layouts(part):
    """The page's layouts by message type: (offset, bytes, type, name) of each field, in order."""
    found = {}
    for letter, fields in re.findall(r"^([A-Z])  (.+(?:\n   .+)*)$", part, re.MULTILINE):
        offset = BEGINS[part]
        found[letter] = []
        for field in fields.split():
            name, _, size = field.strip("()").partition(":")
            row = (name, size.rstrip("cplt"), TYPES[size.lstrip("0123456789")])
            at = f"({offset})" if field.startswith("(") else f"{offset}"
            if name == "appendage":
                row = (name, "2 or more", "")
            else:
                offset += int(row[1])
            found[letter].append((at, *row[1:], name))
    return found


def of_codec(kind):
    """The codec's layout of a message."""
    fields, offset = [], 1
    for name, code in zip(kind.__struct_fields__, re.findall(r"\d*\w", kind.FORMAT), strict=False):
        size = struct.calcsize(code)
        type_ = {"s": "text", "B": "character"}.get(code[-1], "number")
        fields.append((str(offset), str(size), "price" if name == "price" else type_, name))
        offset += size
    ends = ENDS[kind.__struct_defaults__[-1:]]
    ends = [(end.format(offset), "2 or more", "", "appendage") for end in ends]
    return fields + ends


@pytest.mark.parametrize(
    ("part", "kinds"), [(FROM_YOU, ouch._INBOUND_KINDS), (TO_YOU, ouch._OUTBOUND_KINDS)]
)
def test_each_message_is_on_the_page_as_the_codec_has_it(part, kinds):
    on_page = {
        letter: [(*sizes, NAMES.get(name, name.lower().replace("-", "_"))) for *sizes, name in rows]
        for letter, rows in layouts(part).items()
    }
    assert on_page == {chr(kind.TYPE): of_codec(kind) for kind in kinds}


def packet(letter, *values):
    """Build a message by the page's layout."""
    content = b""
    for (offset, size, kind, _), value in zip(layouts(PACKETS)[letter], values, strict=False):
        assert int(offset.strip("()")) == 3 + len(content)
        content += value.rjust(int(size)) if "on the left" in kind else value.ljust(int(size))
    return struct.pack(">Hc", 1 + len(content), letter.encode()) + content


def test_packets_are_laid_out_as_on_the_page():
    words = (b"GUEST", b"SECRET", b"20260921", b"7")
    login = soupbin.LoginRequest(*words[:3], 7)
    assert packet("L", *words) == soupbin.login_request(login)
    timed = msgspec.structs.replace(login, heartbeat_timeout_ms=9_000)
    assert packet("L", *words, b"9000") == soupbin.login_request(timed)
    assert packet("A", *words[2:]) == soupbin.login_accepted(b"20260921", 7)
    assert packet("J", b"S") == soupbin.login_rejected(soupbin.REJECT_NO_SESSION)
    shown = {*re.findall(r"`([^`])`", PACKETS), *layouts(PACKETS)}
    assert shown == set("+AJSUHZLRO"), "each type there is"


def test_optional_fields_have_the_lengths_types_and_names_of_the_page():
    names = {}
    for length, kind, fields in re.findall(r"\n\| (\d) \| (.+?) \| (.+) \|", APPENDAGE):
        size = int(length) - 1
        value = b"\xff" * size
        if kind != "text":
            value = -1 if "sign" in kind else int.from_bytes(value, "big")
        for tag, name in re.findall(r"(\d+) (\w+)", fields):
            names[int(tag)] = name.lower()
            read = parse_appendage(bytes((1 + size, int(tag))) + b"\xff" * size)
            assert read == [Option(int(tag), value)], name
    assert names.pop(Tag.STOP_PRICE) == "stoppx"
    others = set(Tag) - {Tag.STOP_PRICE}
    assert names == {tag: tag.name.replace("_", "").lower() for tag in others}


def test_the_example_of_an_appendage_is_what_it_says():
    example = bytes.fromhex(re.search(r"are `([0-9a-f ]+)`", APPENDAGE)[1])
    assert int.from_bytes(example[:2], "big") == len(example) - 2
    assert parse_appendage(example[2:]) == [(Tag.MIN_QTY, 100), (Tag.POST_ONLY, ord("P"))]


def test_the_example_of_a_link_is_the_entry_of_a_bracket():
    example = bytes.fromhex(re.search(r"with both options is `([0-9a-f ]+)`", PAGE)[1])
    assert int.from_bytes(example[:2], "big") == len(example) - 2
    options = link_options(has_entry=True, reduces=True, protects=True)
    assert parse_appendage(example[2:]) == LinkFields(1, 3, options).as_options()


def test_the_exact_reasons_have_the_numbers_of_the_page():
    section = between("\n### Exact reject reasons\n", "\n## ")
    reasons = re.findall(r"^\| (\d+) `(\w+)`", section, re.MULTILINE)
    assert [RejectReason[name] for _, name in reasons] == [int(number) for number, _ in reasons]
    assert len(reasons) == 3
    causes = re.findall(r"^\| (\d+) \|", section, re.MULTILINE)
    assert list(map(int, causes)) == [0, *LinkFault]
    assert [DayLimit.LOSS, DayLimit.VALUE, DayLimit.FILLS] == [1, 2, 4]


def read(line):
    """Decode a packet of the page's example, and encode it again."""
    (frame,) = soupbin.FrameSplitter().feed(bytes.fromhex(line[2:]))
    if frame[0] == soupbin.LOGIN_REQUEST:
        said = soupbin.parse_login_request(frame)
        return said, soupbin.login_request(said)
    if frame[0] == soupbin.LOGIN_ACCEPTED:
        said = soupbin.parse_login_accepted(frame)
        return said, soupbin.login_accepted(said.session, said.sequence)
    if frame[0] == soupbin.UNSEQUENCED:
        said = ouch.decode_inbound(frame, 1)
        return said, soupbin.unsequenced(ouch.encode(said))
    said = ouch.decode_outbound(frame, 1)
    return said, soupbin.sequenced(ouch.encode(said))


def begins(line):
    """The offsets of the fields in the page's layouts, without those of optional parts."""
    (frame,) = soupbin.FrameSplitter().feed(bytes.fromhex(line[2:]))
    kind = chr(frame[0])
    if kind not in "US":
        return [0, 2] + [int(at) for at, *_ in layouts(PACKETS)[kind] if at.isdigit()]
    fields = layouts(FROM_YOU if kind == "U" else TO_YOU)[chr(frame[1])]
    return [0, 2, 3] + [3 + int(at) for at, *_ in fields if at.isdigit()]


def test_the_codec_reads_the_session_and_writes_the_same_bytes():
    assert len(SESSION) == 8
    for line in SESSION:
        said, again = read(line)
        assert again == bytes.fromhex(line[2:]), said
        fields = [len(field) // 2 for field in line[2:].split()]
        assert [sum(fields[:count]) for count in range(len(fields))] == begins(line), said


@pytest.mark.integration
def test_the_client_of_the_page_trades_at_a_real_gateway():
    """It prints what the page shows, except for date and time."""
    config = demo_config(seed=1)
    users = [msgspec.structs.replace(user, password=PASSWORD) for user in config.users]
    config = msgspec.structs.replace(config, users=users)
    with LocalVenue.temporary(config, node_count=1) as venue:
        ((_, port),) = venue.gateway_addresses
        done = subprocess.run(
            [sys.executable, "-", str(port), PASSWORD],
            input=CLIENT, capture_output=True, text=True, timeout=60, check=False,
        )  # fmt: skip
    assert not done.stderr
    assert list(map(without_time, done.stdout.splitlines())) == list(map(without_time, SESSION))


def without_time(line):
    said, _ = read(line)
    times = {"timestamp_ns": 0, "session": b""}
    return msgspec.structs.replace(
        said, **{name: zero for name, zero in times.items() if hasattr(said, name)}
    )
