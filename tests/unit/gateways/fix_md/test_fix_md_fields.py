"""Every field of V, x and e is honored, rejected by name, or on the manual's harmless list."""

import re
from pathlib import Path

import pytest

from oms.gateways.fix.dictionary import read_table
from oms.gateways.fix.versions import VERSIONS
from oms.gateways.fix_md import requests
from oms.gateways.fix_md.request_fields import HARMLESS, HONORED, OF_SESSION, ONLY_VALUES
from oms.wire.fix import DATA_FIELDS
from tests.support.fix_books import book_request
from tests.unit.gateways.fix_md.fix_md_rig import BEGINS, Rig, body_of

PAGE = Path(__file__).parents[4] / "docs" / "protocols" / "fix_market_data.md"
REQUESTS = [
    (begin, kind) for begin in BEGINS for kind in "Vxe" if (begin, kind) != ("FIX.4.2", "x")
]
PLAIN = {
    "V": book_request("a", "OAK", kind=0),
    "x": "320=a|559=0|55=OAK",
    "e": "324=a|263=0|55=OAK",
}
LENGTH_OF = {int(data): int(length) for length, data in DATA_FIELDS.items()}
ELM = "55=ELM|48=US0000000001|22=4"

# A change of the plain request that shows the effect of a field: the old text, the new text, and a
# part of the response that the plain request's response does not have.
OF_INSTRUMENT = {
    55: ("55=OAK", "55=GOLD", "55=GOLD"),
    48: ("55=OAK", "55=[N/A]|48=US0000000001|22=4", ELM),
    22: ("55=OAK", "55=[N/A]|48=US0000000001|22=1", "SecurityID (48) US0000000001 is unknown"),
    207: ("55=OAK", "55=OAK|207=XLON", "SecurityExchange (207) XLON is not an exchange"),
    461: ("55=OAK", "55=OAK|461=OCXXXX", "CFICode (461) OCXXXX is not"),
    1301: ("55=OAK", "55=OAK|1301=XLON", "MarketID (1301) XLON is not an exchange"),
    15: ("55=OAK", "55=OAK|15=EUR", "Currency (15) EUR is not the currency of OAK"),
    128: ("", "128=XLON|", "DeliverToCompID (128) must be"),
    263: ("263=0", "263=2", "is not the ID of a subscription"),
}
EFFECTS = {
    "V": OF_INSTRUMENT
    | {
        146: ("146=1|55=OAK", "146=2|55=OAK|55=ELM", ELM),
        262: ("262=a", "262=b", "262=b"),
        264: ("264=0", "264=1", "268=1"),
        265: ("263=0|264=0|265=1", "263=1|264=0", "281=6|58=MDUpdateType (265) is required"),
        267: ("267=3|269=0|269=1|269=2", "267=0", "281=8|58=NoMDEntryTypes (267)"),
        269: ("269=0", "269=1", "268=0"),
    },
    "x": OF_INSTRUMENT
    | {
        15: ("55=OAK", "15=EUR", f"393=1|893=Y|146=1|{ELM}"),
        263: ("55=OAK", "263=2", "is not the ID of a subscription"),
        320: ("320=a", "320=b", "320=b"),
        559: ("559=0|55=OAK", "559=4", "393=3"),
    },
    "e": OF_INSTRUMENT | {324: ("324=a", "324=b", "324=b")},
}


@pytest.fixture(scope="module")
def rig():
    rig = Rig()
    rig.enter("OAK", "BUY", 10, "99.00")
    rig.enter("OAK", "BUY", 10, "98.00")
    return rig


def response(client, kind, body):
    """The responses, without the fields that differ between two equal requests."""
    text = "\n".join(body_of(fields) for fields in client.ask(kind, body))
    return re.sub(r"\|(322|45)=\d+", "", text)


class Message:
    """A request type in the dictionary of one version."""

    def __init__(self, begin, kind):
        self._table = read_table(VERSIONS[begin.encode()].name.lower())
        message = self._table.messages[kind]
        self._groups = self._table.groups | message.groups
        self.header = [tag for tag in self._table.header if b"%d" % tag not in OF_SESSION]
        trailer = [tag for tag in self._table.trailer if b"%d" % tag not in OF_SESSION]
        tags = [*self.header, *message.required, *message.optional, *trailer]
        self.paths = list(self._paths(tags, ()))

    def _paths(self, tags, groups):
        """Each field as the tags of the groups that contain it, followed by its own tag."""
        for tag in tags:
            yield (*groups, tag)
            yield from self._paths(self._groups.get(str(tag), ()), (*groups, tag))

    def label(self, tag):
        return f"{self._table.fields[str(tag)].split()[0]} ({tag})"

    def sample(self, path, value=None):
        """A valid text with this field, within its groups."""
        tag, *inner = path
        if str(tag) in self._groups:
            first = self._groups[str(tag)][0]
            entry = [] if inner[:1] == [first] else [self.sample([first])]
            return "|".join([f"{tag}=1", *entry, *([self.sample(inner, value)] if inner else [])])
        if tag in LENGTH_OF or tag in LENGTH_OF.values():
            length = LENGTH_OF.get(tag, tag)
            return f"{length}=1|{DATA_FIELDS[b'%d' % length].decode()}=x"
        return f"{tag}={value or self.values(tag)[0]}"

    def values(self, tag):
        _, kind, *values = self._table.fields[str(tag)].split()
        return values or {"BOOLEAN": ["Y", "N"], "UTCTIMESTAMP": ["20260101-00:00:00"]}.get(
            kind, ["1", "2"]
        )


def with_field(message, kind, path, value=None):
    """The plain request with one more field. It ends with the entry of its instrument."""
    if path[0] in message.header:
        return f"{message.sample(path, value)}|{PLAIN[kind]}"
    return f"{PLAIN[kind]}|{message.sample(path[1:] if path[0] == 146 else path, value)}"


def harmless_in_the_manual():
    section = PAGE.read_text().partition("### Harmless fields")[2].partition("\n## ")[0]
    return {int(tag) for tag in re.findall(r"\((\d+)\)", section)}


def test_the_manual_lists_the_harmless_fields_and_the_only_values():
    assert harmless_in_the_manual() == set(map(int, HARMLESS))
    rows = re.findall(r"^\| \w+ \((\d+)\) \| `(\w+)` \|$", PAGE.read_text(), re.MULTILINE)
    assert {tag.encode(): value.encode() for tag, value in rows} == ONLY_VALUES


@pytest.mark.parametrize(("begin", "kind"), REQUESTS)
def test_every_field_of_the_dictionary_is_honored_harmless_or_rejected_by_name(rig, begin, kind):
    message, client, harmless = Message(begin, kind), rig.client(begin), harmless_in_the_manual()
    plain = response(client, kind, PLAIN[kind])
    assert plain.startswith({"V": "35=W", "x": "35=y", "e": "35=f"}[kind])
    rejection = "35=Y|262=a" if kind == "V" else f"35=j|372={kind}|379=a|380=0"
    honored = set(map(int, HONORED[kind.encode()]))
    for path in message.paths:
        tag = path[-1]
        # A field in a rejected group is rejected by the name of that group.
        named = next((one for one in path if one not in honored | harmless), None)
        if named is None and tag in harmless:
            assert response(client, kind, with_field(message, kind, path)) == plain, path
        elif named is None:
            old, new, effect = EFFECTS[kind][tag]
            body = PLAIN[kind].replace(old, new, 1)
            assert effect not in plain
            assert effect in response(client, kind, body), path
        else:
            value = None
            if only := ONLY_VALUES.get(b"%d" % named, b"").decode():
                assert response(client, kind, with_field(message, kind, path, only)) == plain, path
                value = next(one for one in message.values(tag) if one != only)
            text = response(client, kind, with_field(message, kind, path, value))
            assert text.startswith(rejection), (path, text)
            assert f"58={message.label(LENGTH_OF.get(named, named))} " in text, path
    assert client.closed is None


@pytest.mark.parametrize(
    "instrument",
    [
        "55=ELM|48=ELM",
        "55=ELM|48=US0000000001",
        "55=[N/A]|48=ELM|22=8",
        f"{ELM}|461=ESVUFR|207=XNAS|15=EUR",
    ],
)
def test_fields_that_agree_with_the_instrument_are_accepted(rig, instrument):
    client = rig.client("FIXT.1.1")
    for kind, plain in PLAIN.items():
        expected = response(client, kind, plain.replace("55=OAK", "55=ELM"))
        assert response(client, kind, plain.replace("55=OAK", instrument)) == expected


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("146=1|55=OAK", "146=2|55=OAK|55=ASH", "281=0|58=Symbol (55) ASH is unknown"),
        ("146=1|55=OAK", "146=0", "281=0|58=NoRelatedSym (146) must be 1 or more"),
        ("55=OAK", "55=[N/A]", "281=0|58=Symbol (55) or SecurityID (48) is required"),
        ("55=OAK", "55=OAK|48=ELM", "281=0|58=SecurityID (48) ELM does not identify the Symbol"),
        ("55=OAK", "55=OAK|22=4", "58=SecurityIDSource (22) requires SecurityID (48)"),
        ("264=0", "264=-1", "281=5|58=MarketDepth (264)"),
        ("264=0", "264=0|266=N", "281=7|58=AggregatedBook (266) must be Y"),
        ("269=2", "269=4", "281=8|58=MDEntryType (269)"),
        ("264=0", "264=0|386=1|336=1", "281=9|58=NoTradingSessions (386)"),
        ("264=0", "264=0|546=1", "281=A|58=Scope (546) is not supported"),
        ("264=0", "264=0|286=1", "281=B|58=OpenCloseSettlFlag (286)"),
        ("264=0", "264=0|547=Y", "281=C|58=MDImplicitDelete (547) must be N"),
    ],
)
def test_a_request_is_rejected_as_a_whole_with_its_reason(rig, old, new, expected):
    client, subscription = rig.client(), book_request("a", "OAK")
    assert response(client, "V", subscription.replace(old, new)).startswith(
        f"35=Y|262=a|{expected}"
    )
    assert client.one("V", subscription)["35"] == "W"


def test_other_rejections(rig):
    client = rig.client()
    assert client.one("V", f"{PLAIN['V']}|167=FUT|167=CS")["373"] == "13"
    for venue in ("QUORATE", "XNAS"):
        assert client.one("V", f"128={venue}|{PLAIN['V']}")["35"] == "W"
    assert client.one("e", "324=a|263=0|55=ASH")["380"] == "2"
    assert client.one("x", "320=a|559=1")["58"].startswith("SecurityListRequestType (559) must")
    assert client.one("x", "320=a|559=4|55=OAK")["58"].startswith("Symbol (55) requires")
    assert client.one("x", "320=a|559=4|55=[N/A]")["393"] == "3"
    longest = "a" * requests.ID_BYTES_MAX
    assert client.one("V", book_request(longest, "OAK"))["35"] == "W"
    assert client.one("V", book_request(longest, "OAK"))["281"] == "1"
    assert "must not exceed" in client.one("V", book_request(f"{longest}a", "OAK"))["58"]


def test_the_limits_of_subscriptions(rig, monkeypatch):
    monkeypatch.setattr(requests, "FEEDS_MAX", 3)
    monkeypatch.setattr(requests, "LIST_FEEDS_MAX", 1)
    client = rig.client()
    assert client.one("x", "320=a|559=4|263=1")["35"] == "y"
    assert "can subscribe to 1 lists" in client.one("x", "320=b|559=4|263=1")["58"]
    assert len(client.ask("V", book_request("a", "OAK", "ELM"))) == 2
    assert client.one("V", book_request("b", "OAK"))["281"] == "2"
    assert client.one("e", "324=a|263=1|55=OAK")["35"] == "j"
    assert client.one("V", book_request("b", "OAK", kind=0))["35"] == "W"
    assert client.ask("V", book_request("a", "OAK", kind=2)) == []
    assert client.one("V", book_request("b", "OAK"))["35"] == "W"
