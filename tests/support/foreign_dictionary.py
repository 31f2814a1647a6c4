"""The messages of FIX in another engine's dictionary: QuickFIX/J's, from its published jars.

Used by tests for whatever the FIX gateway sends. `scripts/test --all` fetches the jars into the
clone. Without them, there is no such dictionary.
"""

import functools
import re
import zipfile
from collections.abc import Iterable, Iterator
from pathlib import Path
from xml.etree import ElementTree as ET

from oms.wire.fix import Field

JARS = Path(__file__).parents[2] / "build" / "quickfixj"
_NUMBER = re.compile(rb"-?\d+(\.\d*)?")
_FORMATS = {
    "CHAR": re.compile(rb"[^\x01]"),
    "BOOLEAN": re.compile(rb"[YN]"),
    "UTCTIMESTAMP": re.compile(rb"\d{8}-\d\d:\d\d:\d\d(\.\d{3}|\.\d{6}|\.\d{9})?"),
    **dict.fromkeys(("INT", "SEQNUM", "NUMINGROUP", "LENGTH"), re.compile(rb"-?\d+")),
    **dict.fromkeys(("PRICE", "QTY", "FLOAT", "AMT", "PRICEOFFSET", "PERCENTAGE"), _NUMBER),
}
# QuickFIX/J's dictionaries lack the extension packs, from which these tags and values come.
MIFID_ORDER_TAGS = {b"1724", b"2593", b"2594", b"2595"}
ROLE_QUALIFIER = b"2376"
_MIFID_VALUES = {(b"447", b"N"), (b"447", b"P"), (b"447", b"Q"), (b"452", b"122")}


def without_mifid(fields: list[Field]) -> list[Field]:
    """Leave out what a client must add to its dictionary before it sends the fields of MiFID II."""
    tags = {*MIFID_ORDER_TAGS, ROLE_QUALIFIER}
    return [field for field in fields if field[0] not in tags and field not in _MIFID_VALUES]


class ForeignDictionary:
    """Of one version. FIXT.1.1 has two texts: of the session layer, and of the application."""

    def __init__(self, *texts: bytes) -> None:
        roots = [ET.fromstring(text) for text in texts]
        parts = {
            name: [one for root in roots for one in root.iterfind(f"{name}/*")]
            for name in ("header", "trailer", "messages", "components", "fields")
        }
        self._components = {one.get("name"): one for one in parts["components"]}
        self._fields = {one.get("name"): one for one in parts["fields"]}
        around = [*self._members(parts["header"]), *self._members(parts["trailer"])]
        self.messages = {
            one.get("msgtype").encode(): [*around, *self._members(one)] for one in parts["messages"]
        }
        self._values = {
            one.get("number").encode(): {value.get("enum").encode() for value in one}
            for one in self._fields.values()
        }
        self._types = {one.get("number").encode(): one.get("type") for one in self._fields.values()}

    def _members(
        self, element: Iterable[ET.Element], *, is_optional: bool = False
    ) -> Iterator[tuple[bytes, bool]]:
        """(tag, whether it is required) of all fields, those of groups and components too."""
        for one in element:
            is_required = one.get("required") == "Y" and not is_optional
            if one.tag == "component":
                component = self._components[one.get("name")]
                yield from self._members(component, is_optional=not is_required)
                continue
            yield self._fields[one.get("name")].get("number").encode(), is_required
            if one.tag == "group":
                yield from self._members(one, is_optional=True)

    def faults(self, fields: list[Field]) -> list[str]:
        """What is wrong with a whole message."""
        said = dict(fields)
        members = self.messages.get(said[b"35"])
        if members is None:
            return [f"no message has type {said[b'35'].decode()}"]
        known = {tag for tag, _ in members}
        found = [f"{tag.decode()} is missing" for tag, must in members if must and tag not in said]
        for tag, value in fields:
            what = f"{tag.decode()}={value.decode('latin-1')}"
            values, form = self._values.get(tag, ()), _FORMATS.get(self._types.get(tag, ""))
            several = self._types.get(tag, "").startswith("MULTIPLE")
            if tag not in known:
                found.append(f"{what} is none of that message")
            elif values and not set(value.split() if several else [value]) <= values:
                found.append(f"{what} is no value of that field")
            elif form is not None and form.fullmatch(value) is None:
                found.append(f"{what} is not written so")
        return found


def _texts(name: str) -> Iterator[bytes]:
    for jar in sorted(JARS.glob("quickfixj-messages-all-*.jar")):
        with zipfile.ZipFile(jar) as archive:
            yield archive.read(f"{name}.xml")


@functools.cache
def foreign_dictionary(begin_string: bytes) -> ForeignDictionary | None:
    """None: there is none on this machine."""
    names = [begin_string.decode().replace(".", "")]
    if begin_string == b"FIXT.1.1":
        names.append("FIX50SP2")
    texts = [next(_texts(name), b"") for name in names]
    return ForeignDictionary(*texts) if all(texts) else None
