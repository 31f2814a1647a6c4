"""Writes the venue's FIX dictionaries in the XML with which QuickFIX engines check messages.

Called by `fix_settings.py`. FIX 4.2 and 4.4 have one dictionary each. FIXT.1.1 has two: one
for the header, the trailer and the session messages, and one for the messages of FIX 5.0 SP2.
"""

from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Final
from xml.etree import ElementTree as ET

from oms.gateways.fix.dictionary import SESSION_TYPES, Table, read_table
from oms.gateways.fix.versions import APPL_VERSION, FIXT, VERSIONS

_REQUIRED: Final = frozenset({8, 9, 35, 49, 56, 34, 52, 10})  # fields of header and trailer
_FILE_NAMES: Final = {
    "DataDictionary": "dictionary.xml",
    "TransportDataDictionary": "transport.xml",
    "AppDataDictionary": "dictionary.xml",
}


def write_dictionaries(folder: Path, begin_string: str, own_fields: Mapping[str, str]) -> str:
    """Write the dictionaries of a version, and return the lines of the settings that name them."""
    lines = []
    for key, xml in fix_dictionaries(begin_string, own_fields).items():
        file = folder / _FILE_NAMES[key]
        file.write_bytes(xml)
        lines.append(f"{key}={file}")
    if begin_string.encode() == FIXT:
        lines.append(f"DefaultApplVerID={APPL_VERSION.decode()}")
    return "\n".join(lines)


def fix_dictionaries(begin_string: str, own_fields: Mapping[str, str]) -> dict[str, bytes]:
    """The XML of each dictionary of a version, by the key that names it in an engine's settings.

    `own_fields` are the venue's own fields by tag, which are allowed in every message.
    """
    table = read_table(VERSIONS[begin_string.encode()].name.lower())
    writer = _Writer(table, own_fields)
    if begin_string.encode() != FIXT:
        return {"DataDictionary": writer.write(f"{begin_string}.0", table.messages)}
    application = [kind for kind in table.messages if kind not in SESSION_TYPES]
    return {
        "TransportDataDictionary": writer.write("FIXT.1.1.0", SESSION_TYPES),
        "AppDataDictionary": writer.write("FIX.5.0.2", application),
    }


class _Writer:
    def __init__(self, table: Table, own_fields: Mapping[str, str]) -> None:
        self._table = table
        self._own_tags = [int(tag) for tag in own_fields]
        self._fields = {
            int(tag): words.split(" ") for tag, words in (table.fields | dict(own_fields)).items()
        }
        names = [words[0] for words in self._fields.values()]
        for tag in self._own_tags:  # The XML refers to fields by name, so names must be unique.
            if names.count(self._fields[tag][0]) > 1:
                self._fields[tag][0] += f"_{tag}"

    def write(self, version: str, msg_types: Collection[str]) -> bytes:
        """One dictionary. `version` has its type, major, minor and service pack, with dots."""
        table = self._table
        kind, major, minor, service_pack = version.split(".")
        root = ET.Element("fix", type=kind, major=major, minor=minor, servicepack=service_pack)
        header = ET.SubElement(root, "header")
        messages = ET.SubElement(root, "messages")
        trailer = ET.SubElement(root, "trailer")
        if "A" in msg_types:  # The header and the trailer belong to the session layer.
            self._add(header, table.header, _REQUIRED, table.groups)
            self._add(trailer, table.trailer, _REQUIRED, table.groups)
        for msg_type in table.messages:
            if msg_type in msg_types:
                self._add_message(messages, msg_type)
        ET.SubElement(root, "components")
        known = ET.SubElement(root, "fields")
        for tag, (name, field_type, *values) in self._fields.items():
            field = ET.SubElement(known, "field", number=str(tag), name=name, type=field_type)
            for value in values:
                ET.SubElement(field, "value", enum=value, description=value)
        return ET.tostring(root)

    def _add_message(self, messages: ET.Element, msg_type: str) -> None:
        message = self._table.messages[msg_type]
        category = "admin" if msg_type in SESSION_TYPES else "app"
        element = ET.SubElement(
            messages, "message", name=message.name, msgtype=msg_type, msgcat=category
        )
        tags = dict.fromkeys([*message.required, *message.optional, *self._own_tags])
        self._add(element, tags, message.required, self._table.groups | message.groups)

    def _add(
        self,
        parent: ET.Element,
        tags: Iterable[int],
        required: Collection[int],
        groups: Mapping[str, list[int]],
    ) -> None:
        for tag in tags:
            members = groups.get(str(tag), [])
            element = ET.SubElement(
                parent,
                "group" if members else "field",
                name=self._fields[tag][0],
                required="Y" if tag in required else "N",
            )
            self._add(element, members, (), groups)
