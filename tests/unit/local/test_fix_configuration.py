"""The table `[fix]`: each key reaches the log or the gateways, or is refused with its name."""

import ssl

import msgspec
import pytest

from oms.admin.genesis import genesis_commands
from oms.config import SettingsError, venue_config
from oms.config.fix import FixSettings, differing_keys, settings_of
from oms.config.fix_file import has_wire_log, read_fix_settings
from oms.datadir.folder import load_gateway, open_folder, settings_in_force, to_toml
from oms.datadir.gateway_kinds import named
from oms.local import gateway_hosts
from oms.local.fix_files import files_of_one_host
from oms.local.new_venue import format_folder
from oms.local.process_folders import add_gateway, next_gateway
from oms.local.site import Placed, make_site
from oms.local.testvenue.fix_xml import fix_dictionaries
from oms.messages import admin_commands as ac
from oms.messages.enums import FixVersion, Protocol, SessionOption, SessionSetting

VENUE = {
    "participants": ["FIRM"],
    "instruments": [{"symbol": "ACME"}, {"symbol": "BRK.B"}],
    "accounts": [
        {"firm": "A1", "participant": "FIRM"},
        {"firm": "A2", "participant": "FIRM", "name": "SECOND"},
        {"firm": "A3", "participant": "FIRM"},
    ],
    "users": [
        {"name": "GW", "participant": "FIRM", "password": "SECRET", "accounts": ["A1", "A2"]},
        {"name": "OTHER", "participant": "FIRM", "password": "SECRET"},
    ],
}
OE1 = {"name": "OE1", "user": "gw"}
FIX = {
    "comp_id": "XNAS_UAT",
    "exchanges": ["XNAS", 'A"B\\'],
    "fields": {9001: "Strategy STRING"},
    "security_ids": {"BRK.B": {4: "US0000000001", "A": "BRK/B"}},
    "sessions": [OE1],
}
NODES = [Placed(f"n{at}", f"127.0.0.{at}", 0) for at in (1, 2, 3)]


def configured(**fix):
    return venue_config(VENUE | {"fix": fix})


def fix_sessions(config, kinds=("fix",)):
    commands = genesis_commands(
        config, 1, 10**18, gateways=named(kinds), hashed=lambda _: (bytes(16), bytes(32))
    )
    sessions = [one for one in commands if isinstance(one, ac.OpenSession)]
    assert [one.opened_session_id for one in sessions] == list(range(1, len(sessions) + 1))
    return [one for one in sessions if one.protocol == Protocol.FIX]


def test_every_key_of_a_session_reaches_the_log():
    changed = {
        "name": "DC", "user": "GW", "account": "SECOND", "cancel_on_disconnect": True,
        "reset_seq_on_logon": True, "drop_copy": True, "keep_user_tags": True, "time_digits": 9,
        "complete_reports": True,
        "version": "5.0SP2",
    }  # fmt: skip
    *_, plain, other = fix_sessions(configured(sessions=[OE1, changed]))
    assert msgspec.structs.astuple(plain)[5:] == (
        2, 1, Protocol.FIX, SessionOption.NUMBERS_LOGINS, FixVersion.EITHER, 3, 0, b"OE1",
    )  # fmt: skip
    options = SessionOption.CANCEL_ON_DISCONNECT | SessionOption.READS_COPIES
    settings = SessionSetting.NUMBERS_BEGIN_AT_LOGON | SessionSetting.KEEPS_USER_TAGS
    settings |= SessionSetting.COMPLETE_REPORTS
    assert msgspec.structs.astuple(other)[5:] == (
        2, 2, Protocol.FIX, plain.options | options, FixVersion.FIX50SP2, 9, settings, b"DC",
    )  # fmt: skip


def test_users_keep_their_default_sessions_if_the_fix_gateway_is_added_later():
    config = configured(sessions=[OE1])
    assert [(one.user_id, one.name) for one in fix_sessions(config)] == [
        (2, b""), (3, b""), (2, b"OE1"),
    ]  # fmt: skip
    assert fix_sessions(config, kinds=()) == fix_sessions(config)
    assert fix_sessions(configured(), kinds=()) == []


@pytest.mark.parametrize(
    ("fix", "why"),
    [
        ({"compid": "X"}, "fix: unknown key `compid`; did you mean `comp_id`?"),
        ({"comp_id": ""}, "fix: comp_id: '' must be 1 to 32 printable ASCII characters"),
        ({"comp_id": "X" * 33}, "must be 1 to 32"),
        ({"exchanges": ["XNAS "]}, "exchanges: 'XNAS ' must be"),
        ({"exchanges": "XNAS"}, "fix, exchanges: Expected `array`"),
        ({"security_ids": {"NONE": {4: "X"}}}, "fix, security_ids: 'NONE' is not defined"),
        ({"security_ids": {"ACME": {}}}, "security_ids, ACME: an ID is required"),
        ({"security_ids": {"ACME": {"ISIN": "X"}}}, "'ISIN' is not a SecurityIDSource"),
        ({"security_ids": {"ACME": {4: "A\x01"}}}, "security_ids, ACME: 'A\\x01' must be"),
        ({"security_ids": {"ACME": {4: "X"}, "BRK.B": {4: "X"}}}, "X is already the ID of ACME"),
        ({"fields": {4999: "A STRING"}}, "4999 is not a user-defined tag"),
        ({"fields": {5000: "A TEXT"}}, "one of the types"),
        ({"tls": True}, "`tls = true` requires tls_certificate, except in a test venue"),
        ({"tls_certificate": "a.pem"}, "tls_certificate requires `tls = true`"),
        ({"tls": True, "tls_key": "a.pem"}, "tls_key requires tls_certificate"),
        ({"tls": True, "tls_certificate": "none.pem"}, "none.pem must contain a PEM certificate"),
        ({"sessions": [OE1, OE1]}, "fix, session OE1 is defined twice"),
        ({"sessions": [OE1 | {"name": "other"}]}, "other is the name of another user"),
        ({"sessions": [OE1 | {"name": "O E"}]}, "fix, session O E: name: 'O E' must be"),
        ({"sessions": [OE1 | {"user": "NOBODY"}]}, "user: 'NOBODY' is not one of GW, OTHER"),
        ({"sessions": [OE1 | {"user": "OTHER"}]}, "OTHER has no account"),
        ({"sessions": [OE1 | {"account": "A3"}]}, "'A3' is not one of the accounts of GW"),
        ({"sessions": [OE1 | {"version": "4.3"}]}, "version: '4.3' is not one of"),
        ({"sessions": [OE1 | {"time_digits": 4}]}, "fix, session OE1, time_digits"),
        ({"sessions": [OE1 | {"needs_password": False}]}, "is allowed only in a test venue"),
    ],
)
def test_a_mistake_is_refused_before_anything_is_written(tmp_path, fix, why):
    with pytest.raises(SettingsError) as refused:
        format_folder(tmp_path / "venue", configured(**fix), others=["fix"])
    assert why in str(refused.value)
    assert not (tmp_path / "venue").exists()


def test_a_venue_without_the_table_has_no_file_and_only_a_test_venue_logs(tmp_path):
    for is_test in (False, True):
        folder = format_folder(tmp_path / str(is_test), configured(), is_test=is_test)
        assert not (folder.path / "fix.toml").exists()
        assert has_wire_log(folder.path, FixSettings()) == is_test
        assert has_wire_log(folder.path, FixSettings(wire_log=not is_test)) != is_test


def test_a_gateway_that_is_added_later_has_the_comp_id_and_the_certificate(tmp_path):
    config = configured(**FIX, tls=True)
    folder = format_folder(tmp_path / "venue", config, is_test=True)
    add_gateway(folder, next_gateway(folder, "fix"), folder.venue.nodes)
    saved = read_fix_settings(folder.path)
    assert differing_keys(config.fix, saved) == []
    assert differing_keys(configured(**FIX | {"comp_id": "X"}).fix, saved) == ["comp_id", "tls"]
    added = settings_in_force(folder, "f1")
    assert added.comp_id == "XNAS_UAT"
    ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(added.tls_certificate, added.tls_key)
    assert settings_in_force(folder, "g1") == load_gateway(folder, "g1")

    own = msgspec.structs.replace(load_gateway(folder, "f1"), comp_id="F1", tls_certificate="/f1")
    folder.gateway_settings("f1").write_text(to_toml(own))
    assert settings_in_force(folder, "f1") == own


def test_a_relative_certificate_is_found_from_the_working_directory(tmp_path, monkeypatch):
    made = files_of_one_host(configured(tls=True).fix, is_test=True)
    (tmp_path / "both.pem").write_bytes(made["fix-certificate.pem"] + made["fix-key.pem"])
    monkeypatch.chdir(tmp_path)
    config = configured(tls=True, tls_certificate="both.pem")
    folder = format_folder(tmp_path / "venue", config, others=["fix"])
    assert settings_in_force(folder, "f1").tls_certificate == str(tmp_path / "both.pem")


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ('without_password = ["OE1"]', "only a test venue on one host accepts a Logon without"),
        ("tls = true", "`tls = true` requires tls_certificate"),
        ('[[sessions]]\nname = "OE1"', "unknown key `sessions`"),
    ],
)
def test_a_gateway_does_not_start_with_an_edit_that_cannot_work(tmp_path, text, why):
    folder = format_folder(tmp_path / "venue", configured(), others=["fix"])
    (folder.path / "fix.toml").write_text(text)
    with pytest.raises(SettingsError) as refused:
        settings_in_force(folder, "f1")
    assert why in str(refused.value)


def test_every_host_of_several_gets_the_file(tmp_path):
    config = configured(**FIX, tls=True, tls_certificate="/etc/fix.pem")
    cluster = make_site(tmp_path / "site", config, NODES, [Placed("f1", "127.0.0.4", 0)])
    for name in ("n1", "n2", "n3", "f1", "operator"):
        assert read_fix_settings(tmp_path / "site" / name) == settings_of(config.fix)
    made = gateway_hosts.issue(open_folder(tmp_path / "site/operator"), cluster, ["f1"], [])
    assert read_fix_settings(made.path) == settings_of(config.fix)


@pytest.mark.parametrize(
    ("fix", "why"),
    [
        ({"sessions": [OE1 | {"needs_password": False}]}, "only in a test venue on one host"),
        ({"tls": True}, "requires tls_certificate, except in a test venue on one host"),
        ({"tls": True, "tls_certificate": "a.pem"}, "must be the file's absolute path"),
    ],
)
def test_several_hosts_have_no_test_controls(tmp_path, fix, why):
    config = venue_config(VENUE | {"fix": fix, "test_venue": True})
    with pytest.raises(SettingsError) as refused:
        make_site(tmp_path / "site", config, NODES, [Placed("f1", "127.0.0.4", 0)])
    assert why in str(refused.value)
    assert not (tmp_path / "site").exists()


def test_a_custom_field_may_have_the_name_of_a_standard_field():
    xml = fix_dictionaries("FIX.4.4", {"9001": "Price INT", "9002": "Desk STRING"})[
        "DataDictionary"
    ]
    assert b'<field number="44" name="Price"' in xml
    assert b'<field number="9001" name="Price_9001"' in xml
    assert b'<field number="9002" name="Desk"' in xml
