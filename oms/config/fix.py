"""The table `[fix]` of a venue's configuration, and `fix.toml`, which the FIX gateways read.

The sessions of `[fix]` become entries of the log. Its other keys decide no outcome, and are saved
in `fix.toml` in the data directory. Both kinds of settings validate themselves when they are made,
and raise ValueError with the name of the wrong key.
"""

import re
from collections.abc import Mapping
from typing import Final, Literal

import msgspec

FILE_NAME: Final = "fix.toml"
DEFAULT_COMP_ID: Final = "QUORATE"
ISIN_SOURCE: Final = "4"  # This is the SecurityIDSource (22) of an ISIN.
USER_TAGS_FROM: Final = 5000  # A venue and its clients may agree on these tags.
FIELD_TYPES: Final = (
    "AMT", "BOOLEAN", "CHAR", "FLOAT", "INT", "MULTIPLEVALUESTRING", "PRICE", "QTY", "STRING",
    "UTCTIMESTAMP",
)  # fmt: skip
ID_SOURCES: Final = tuple("123456789ABCDEFGHIJKLM")  # SecurityIDSource (22) in FIX 5.0 SP2
VALUE_BYTES_MAX: Final = 32  # of a CompID, an exchange code or a security ID
_VALUE: Final = re.compile(rf"[!-~]{{1,{VALUE_BYTES_MAX}}}")
_TAG: Final = re.compile(r"[1-9][0-9]{0,8}")


class FixSessionConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A FIX session with its own CompID and sequence numbers, as `oms admin session add` makes it.

    Attributes:
        name: The client's SenderCompID (49). It is case-sensitive.
        user: The user whose password and permissions the session uses.
        account: The account for orders that specify none. The default is the user's first account.
        needs_password: Whether Username (553) and the password of a Logon are checked. Only a test
            venue on one host accepts false.
        cancel_on_disconnect: Whether the session's open orders are canceled when it is logged out.
            If the key is omitted, an order entry session has its user's setting.
        reset_seq_on_logon: Whether both sequence numbers are reset to 1 at each Logon.
        drop_copy: Whether the session receives the execution reports of the user's accounts instead
            of entering orders.
        keep_user_tags: Whether user-defined tags that `fix.fields` does not declare are accepted.
        time_digits: The number of fractional digits in timestamps: 3, 6 or 9.
        version: The only FIX version that the session accepts, which is "4.2", "4.4" or
            "5.0SP2". With "either", it accepts all of them.
        complete_reports: Whether fills have their fees, every bust is an ExecutionReport, and
            reports that may have been lost are repeated with PossResend (97).
    """

    name: str
    user: str
    account: str = ""
    needs_password: bool = True
    cancel_on_disconnect: bool | None = None
    reset_seq_on_logon: bool = False
    drop_copy: bool = False
    keep_user_tags: bool = False
    time_digits: Literal[3, 6, 9] = 3
    version: str = "either"
    complete_reports: bool = False

    def __post_init__(self) -> None:
        _check_value("name", self.name)


class _FixKeys(msgspec.Struct, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The keys that `[fix]` and `fix.toml` have in common."""

    comp_id: str = DEFAULT_COMP_ID
    exchanges: list[str] = []
    security_ids: dict[str, dict[str, str]] = {}
    fields: dict[str, str] = {}
    tls: bool = False
    tls_certificate: str = ""
    tls_key: str = ""
    wire_log: bool | None = None
    last_update_time: bool = False

    def __post_init__(self) -> None:
        _check_value("comp_id", self.comp_id)
        for exchange in self.exchanges:
            _check_value("exchanges", exchange)
        _check_security_ids(self.security_ids)
        for tag, words in self.fields.items():
            _check_field(tag, words)
        if self.tls_key and not self.tls_certificate:
            raise ValueError("tls_key requires tls_certificate")
        if self.tls_certificate and not self.tls:
            raise ValueError("tls_certificate requires `tls = true`")


class FixConfig(_FixKeys, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The values that FIX clients send to this venue, and the settings of all FIX gateways.

    Attributes:
        comp_id: The venue's CompID, which clients send as TargetCompID (56).
        exchanges: The values that are accepted in ExDestination (100) and SecurityExchange (207).
        security_ids: The SecurityID (48) values of instruments, by symbol and then by
            SecurityIDSource (22). Reports carry an instrument's own ISIN, or else its first ID.
        fields: The user-defined fields, by tag. Each is a name, a type and optionally the allowed
            values, such as "Urgency CHAR A B".
        tls: Whether clients must connect with TLS.
        tls_certificate: The path of the TLS certificate, in PEM format. Without it, a test venue on
            one host makes its own certificate.
        tls_key: The path of the certificate's private key, unless the certificate's file has it.
        wire_log: Whether the gateways write every message to `logs/NAME.fix`. The default is true
            for a test venue on one host, and false for other venues.
        last_update_time: Whether market data snapshots in FIX 5.0 SP2 contain LastUpdateTime (779),
            which dictionaries with extension packs require.
        sessions: The FIX sessions. If there is one, a Logon is rejected unless its SenderCompID is
            the name of its user or of one of that user's sessions.
    """

    sessions: list[FixSessionConfig] = []


class FixSettings(_FixKeys, frozen=True, forbid_unknown_fields=True, kw_only=True):
    """The settings that all FIX gateways of a venue read when they start.

    Attributes:
        comp_id: The venue's CompID. A gateway uses the `comp_id` of its own settings instead,
            unless that has the default value.
        exchanges: The values that are accepted in ExDestination (100) and SecurityExchange (207).
        security_ids: The SecurityID (48) values of instruments, by symbol and then by
            SecurityIDSource (22). Change them only between trading days, because a resent report
            must be identical to the first.
        fields: The user-defined fields, by tag.
        tls: Whether clients must connect with TLS.
        tls_certificate: The path of the TLS certificate, which may be relative to the data
            directory. A gateway uses the certificate of its own settings instead, if it has one.
        tls_key: The path of the certificate's private key, unless the certificate's file has it.
        wire_log: Whether the gateways write every message to `logs/NAME.fix`. The default is true
            for a test venue on one host, and false for other venues.
        last_update_time: Whether market data snapshots in FIX 5.0 SP2 contain LastUpdateTime (779),
            which dictionaries with extension packs require.
        reject_unknown_senders: Whether a Logon is rejected unless its SenderCompID is the name of
            its user or of one of that user's sessions.
        without_password: The sessions that log on without a password. Only a test venue on one host
            accepts any.
    """

    reject_unknown_senders: bool = False
    without_password: list[str] = []


def settings_of(config: FixConfig) -> FixSettings:
    """Return the part of the configuration that the gateways read."""
    return FixSettings(
        **{name: getattr(config, name) for name in _FixKeys.__struct_fields__},
        reject_unknown_senders=bool(config.sessions),
        without_password=[one.name for one in config.sessions if not one.needs_password],
    )


def differing_keys(config: FixConfig, saved: FixSettings) -> list[str]:
    """Return the keys of `fix.toml` that would be different in a new venue, except for paths."""
    wanted = settings_of(config)
    return [
        key
        for key in FixSettings.__struct_fields__
        if not key.startswith("tls_") and getattr(wanted, key) != getattr(saved, key)
    ]


def _check_value(key: str, value: str) -> None:
    if not _VALUE.fullmatch(value):
        raise ValueError(
            f"{key}: {value!r} must be 1 to {VALUE_BYTES_MAX} printable ASCII characters without"
            " spaces"
        )


def _check_security_ids(security_ids: Mapping[str, Mapping[str, str]]) -> None:
    owners: dict[tuple[str, str], str] = {}
    for symbol, by_source in security_ids.items():
        key = f"security_ids, {symbol}"
        if not by_source:
            raise ValueError(f'{key}: an ID is required, such as {{ 4 = "US0000000001" }}')
        for source, security_id in by_source.items():
            if source not in ID_SOURCES:
                raise ValueError(
                    f"{key}: {source!r} is not a SecurityIDSource (22), which is 1 to 9 or A to M;"
                    " an ISIN has the source 4"
                )
            _check_value(key, security_id)
            owner = owners.setdefault((source, security_id), symbol)
            if owner != symbol:
                raise ValueError(f"{key}: {security_id} is already the ID of {owner}")


def _check_field(tag: str, words: str) -> None:
    if not _TAG.fullmatch(tag) or int(tag) < USER_TAGS_FROM:
        raise ValueError(
            f"fields: {tag} is not a user-defined tag, which must be {USER_TAGS_FROM} or higher"
        )
    _, _, kind = words.partition(" ")
    if kind.partition(" ")[0] not in FIELD_TYPES:
        types = ", ".join(FIELD_TYPES)
        raise ValueError(
            f'fields: {tag} = "{words}" must be a name followed by one of the types {types}'
        )
