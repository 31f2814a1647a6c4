"""The dictionaries that the venue writes for FIX engines, and the tables that they come from."""

from xml.etree import ElementTree as ET

import pytest

from oms.local.testvenue.fix_xml import fix_dictionaries, write_dictionaries
from tests.support.foreign_dictionary import (
    JARS,
    MIFID_ORDER_TAGS,
    ROLE_QUALIFIER,
    ForeignDictionary,
    foreign_dictionary,
)

# The venue accepts these fields although the version does not define them for the message.
EXTENSIONS = {
    "FIX.4.2": {b"A": {b"553", b"554"}, b"E": {b"1385"}},
    "FIX.4.4": {b"E": {b"1385"}, b"q": {b"1"}},
    "FIXT.1.1": {b"q": {b"1"}},
}
# The venue does not support changing or encrypting a password in a Logon.
OMISSIONS = {"FIXT.1.1": {b"A": {b"925", b"1400", b"1401", b"1402", b"1403", b"1404"}}}


def required(members):
    """Symbol (55) is left out, because the gateway checks the instrument after the dictionary."""
    return {tag for tag, is_required in members if is_required} - {b"55"}


@pytest.mark.parametrize("version", EXTENSIONS)
def test_each_message_has_the_fields_of_quickfixj(version):
    if not list(JARS.glob("*.jar")):
        pytest.skip(f"no QuickFIX/J in {JARS}: scripts/test --all puts it there")
    theirs = foreign_dictionary(version.encode())
    ours = ForeignDictionary(*fix_dictionaries(version, {}).values())
    assert {b"8", b"B", b"V", b"W", b"X", b"Y", b"e", b"f"} <= ours.messages.keys()
    for msg_type, members in ours.messages.items():
        own, standard = dict(members), dict(theirs.messages[msg_type])
        added = set(EXTENSIONS[version].get(msg_type, ()))
        if b"453" in standard:
            added.add(ROLE_QUALIFIER)
            added |= MIFID_ORDER_TAGS if msg_type in {b"8", b"D", b"E", b"G"} else set()
        assert own.keys() - standard.keys() == added, msg_type
        omitted = OMISSIONS.get(version, {}).get(msg_type, set())
        assert standard.keys() - own.keys() == omitted, msg_type
        assert required(members) == required(theirs.messages[msg_type]), msg_type


def test_fixt_has_one_dictionary_for_the_session_and_one_for_the_application(tmp_path):
    lines = write_dictionaries(tmp_path, "FIXT.1.1", {"9001": "Strategy STRING"}).splitlines()
    settings = dict(line.split("=", 1) for line in lines)
    assert settings.pop("DefaultApplVerID") == "9"
    transport = ET.parse(settings.pop("TransportDataDictionary")).getroot()
    application = ET.parse(settings.pop("AppDataDictionary")).getroot()
    assert settings == {}
    assert list(transport.attrib.values()) == ["FIXT", "1", "1", "0"]
    assert list(application.attrib.values()) == ["FIX", "5", "0", "2"]
    assert {one.get("msgtype") for one in transport.find("messages")} == set("012345A")
    assert {one.get("msgcat") for one in application.find("messages")} == {"app"}
    assert len(application.find("header")) == 0
    assert application.find("messages/message[@msgtype='D']/field[@name='Strategy']") is not None


@pytest.mark.parametrize("version", EXTENSIONS)
def test_a_group_begins_with_the_field_that_it_has_in_its_message(version):
    *_, xml = fix_dictionaries(version, {}).values()
    root = ET.fromstring(xml)
    first = [
        root.find(f"messages/message[@msgtype='{kind}']/group[@name='NoMDEntries']")[0].get("name")
        for kind in "WX"
    ]
    assert first == ["MDEntryType", "MDUpdateAction"]
