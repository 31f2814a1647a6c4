"""Administration of firms, accounts, users, sessions and grants.

Called by the administration. Promises: ids are dense; a refused command changes nothing.
"""

from oms.messages import records, rule_versions
from oms.messages.admin_commands import RULES_OF_BACKUP_KEYS
from oms.messages.enums import (
    CommandKind,
    CredentialKind,
    Entitlement,
    LaterKind,
    Protocol,
    SessionSetting,
)
from oms.messages.reasons import RejectReason
from oms.reference.admin import risk_admin
from oms.reference.codes import READS_COPIES
from oms.reference.money import Balance
from oms.reference.state.delivery import LastReports
from oms.reference.state.state import (
    DISABLED,
    Account,
    Answer,
    Capacities,
    Session,
    Venue,
    check_id,
)
from oms.reference.users import Credential, Participant, User

_PARTICIPANT = records.pick(CommandKind.ADD_PARTICIPANT, "participant_id", "name")
_ACCOUNT = records.pick(
    CommandKind.ADD_ACCOUNT, "account_id", "participant_id", "firm", "max_order_qty",
    "max_order_value", "long_limit", "short_limit", "name",
)  # fmt: skip
_USER = records.pick(
    CommandKind.ADD_USER, "user_id", "participant_id", "name", "salt", "key_hash", "names_of"
)
_NAMES_OF = records.pick(LaterKind.SET_USER, "user_id", "names_of")
_STATUS = records.pick(LaterKind.SET_USER_STATUS, "user_id", "is_disabled")
_CREDENTIAL = records.pick(
    LaterKind.SET_CREDENTIAL, "user_id", "place", "credential_kind", "salt", "verifier"
)
_OPENED = records.pick(
    CommandKind.OPEN_SESSION, "opened_session_id", "user_id", "default_account_id", "protocol",
    "options", "version", "time_digits", "settings", "name",
)  # fmt: skip
_SETTLED = records.pick(
    LaterKind.SET_SESSION, "opened_session_id", "default_account_id", "options", "version",
    "time_digits", "settings", "name",
)  # fmt: skip
_GRANT = records.pick(CommandKind.GRANT, "user_id", "account_id", "entitlements")
_PROTOCOLS = frozenset(int(protocol) for protocol in Protocol)
_RULES_KNOW_API_KEYS = rule_versions.RULES_KNOW_API_KEYS
PLACES = 8  # credentials of each user
_LOGIN_EPOCHS = 1 << 16
_ENTITLEMENTS_MAX = 63  # every bit of Entitlement
_OPTIONS_MAX = 15  # every bit of SessionOption


def new_id(its_id: int, count: int, maximum: int) -> int:
    """Why `its_id` cannot be added, or NONE: it has to be the next free one."""
    if 1 <= its_id <= count:
        return RejectReason.DUPLICATE_ID
    return check_id(its_id, count, maximum)


def is_blank(name: bytes) -> bool:
    return not name.strip(b" \0")


def capacities(venue: Venue) -> Capacities:
    assert venue.capacities is not None, "admin records are ignored before genesis"
    return venue.capacities


def add_participant(venue: Venue, record: bytes) -> Answer:
    its_id, name = _PARTICIPANT.unpack(record)
    reason = new_id(its_id, len(venue.participants), capacities(venue).participants_max)
    if not reason:
        venue.participants.append(Participant(its_id, name))
    return reason, its_id


def add_account(venue: Venue, record: bytes) -> Answer:
    its_id, participant_id, firm, *limits, name = _ACCOUNT.unpack(record)
    reason = new_id(its_id, len(venue.accounts), capacities(venue).accounts_max)
    if reason:
        return reason, its_id
    if not 1 <= participant_id <= len(venue.participants):
        return RejectReason.UNKNOWN_ID, its_id
    is_firm_taken = any(other.firm == firm for other in venue.accounts)
    is_name_taken = any(other.name == name for other in venue.accounts)
    if venue.refuses(
        **bad_limits(limits), firm=is_firm_taken or venue.is_no_name(firm),
        name=not is_blank(name) and (is_name_taken or venue.is_no_name(name)),
    ):  # fmt: skip
        return RejectReason.BAD_VALUE, its_id
    account = Account(its_id, participant_id, firm, *limits)
    account.name = name
    account.balances = [Balance() for _ in venue.currencies]
    venue.accounts.append(account)
    risk_admin.open_account(venue)
    return RejectReason.NONE, its_id


def bad_limits(limits: list[int]) -> dict[str, bool]:
    names = "max_order_qty", "max_order_value", "long_limit", "short_limit"
    return {name: limit < 0 for name, limit in zip(names, limits, strict=True)}


def add_user(venue: Venue, record: bytes) -> Answer:
    its_id, participant_id, name, salt, key_hash, names_of = _USER.unpack(record)
    reason = new_id(its_id, len(venue.users), capacities(venue).users_max)
    if reason:
        return reason, its_id
    is_participant_known = 1 <= participant_id <= len(venue.participants)
    if not is_participant_known or not 0 <= names_of <= len(venue.users):
        return RejectReason.UNKNOWN_ID, its_id
    if venue.refuses(name=is_blank(name) or any(other.name == name for other in venue.users)):
        return RejectReason.BAD_VALUE, its_id
    venue.users.append(User(its_id, participant_id, name, salt, key_hash, names_of=names_of))
    return RejectReason.NONE, its_id


def set_user(venue: Venue, record: bytes) -> Answer:
    """Set whose client order ids a user shares."""
    user_id, names_of = _NAMES_OF.unpack(record)
    if not 1 <= user_id <= len(venue.users) or not 0 <= names_of <= len(venue.users):
        return RejectReason.UNKNOWN_ID, user_id
    venue.users[user_id - 1].names_of = names_of
    return RejectReason.NONE, user_id


def set_user_status(venue: Venue, record: bytes) -> Answer:
    """Disable or enable a user. The kill switches of the user's sessions do not change."""
    user_id, is_disabled = _STATUS.unpack(record)
    if not 1 <= user_id <= len(venue.users):
        return RejectReason.UNKNOWN_ID, user_id
    if venue.refuses(is_disabled=is_disabled > 1):
        return RejectReason.BAD_VALUE, user_id
    user = venue.users[user_id - 1]
    if is_disabled and not user.is_disabled:
        user.login_epoch = (user.login_epoch + 1) % _LOGIN_EPOCHS
    user.is_disabled = bool(is_disabled)
    return RejectReason.NONE, user_id


def set_credential(venue: Venue, record: bytes) -> Answer:
    """Apply SET_CREDENTIAL: replace or remove the credential in that place."""
    user_id, place, kind, salt, verifier = _CREDENTIAL.unpack(record)
    if not 1 <= user_id <= len(venue.users):
        return RejectReason.UNKNOWN_ID, user_id
    knows_api_keys = venue.numbers.rule_version >= _RULES_KNOW_API_KEYS
    last = CredentialKind.API_KEY if knows_api_keys else CredentialKind.FEED_KEY
    if venue.numbers.rule_version >= RULES_OF_BACKUP_KEYS:
        last = CredentialKind.BACKUP_KEY
    if venue.refuses(place=place >= PLACES, credential_kind=kind > last):
        return RejectReason.BAD_VALUE, user_id
    user = venue.users[user_id - 1]
    if kind == CredentialKind.NONE:
        salt, verifier = bytes(len(salt)), bytes(len(verifier))
    if place == 0:
        user.credential_kind, user.salt, user.key_hash = kind, salt, verifier
    elif kind == CredentialKind.NONE:
        user.others.pop(place, None)
    else:
        user.others[place] = Credential(kind, salt, verifier)
    return RejectReason.NONE, user_id


def open_session(venue: Venue, record: bytes) -> Answer:
    (its_id, user_id, default_account_id, protocol, options, *of_its_gateway,
     name) = _OPENED.unpack(record)  # fmt: skip
    reason = new_id(its_id, len(venue.sessions), capacities(venue).sessions_max)
    if reason:
        return reason, its_id
    session = Session(its_id, user_id, protocol, default_account_id)
    reason = RejectReason.UNKNOWN_ID
    if 1 <= user_id <= len(venue.users):
        reason = _why_not(venue, session, default_account_id, options, name)
    if not reason:
        _apply_settings(session, options, of_its_gateway, name)
        venue.sessions.append(session)
        risk_admin.open_session(venue)
    return reason, its_id


def set_session(venue: Venue, record: bytes) -> Answer:
    """Apply SET_SESSION: replace all settings except user and protocol, also while logged in."""
    its_id, default_account_id, options, *of_its_gateway, name = _SETTLED.unpack(record)
    session = venue.session(its_id)
    if session is None:
        return RejectReason.UNKNOWN_ID, its_id
    reason = _why_not(venue, session, default_account_id, options, name)
    if not reason:
        session.default_account_id = default_account_id
        _apply_settings(session, options, of_its_gateway, name)
        venue.keeps_sums &= any(one.options & READS_COPIES for one in venue.sessions)
        has_rules = venue.numbers.rule_version >= rule_versions.RULES_FIX_DAYS
        if has_rules and session.settings & SessionSetting.FORGET_REPORTS:
            _forget_reports(session)
    return reason, its_id


def _forget_reports(session: Session) -> None:
    session.settings -= SessionSetting.FORGET_REPORTS
    marks = session.delivery
    marks.confirmed = marks.sent = marks.earlier + session.out_seq
    marks.gap_after = marks.gap_last = 0
    marks.is_incomplete = False
    session.reports = LastReports(quiet_end=marks.sent)


def _why_not(
    venue: Venue, session: Session, default_account_id: int, options: int, name: bytes
) -> RejectReason:
    """Why a session cannot have these settings, or NONE."""
    if default_account_id and venue.account(default_account_id) is None:
        return RejectReason.UNKNOWN_ID
    is_odd = session.protocol not in _PROTOCOLS
    if venue.refuses(protocol=is_odd, options=options > _OPTIONS_MAX):
        return RejectReason.BAD_VALUE
    is_taken = not is_blank(name) and any(
        other.name == name and other.protocol == session.protocol and other is not session
        for other in venue.sessions
    )
    return RejectReason.DUPLICATE_ID if is_taken else RejectReason.NONE


def _apply_settings(session: Session, options: int, of_its_gateway: list[int], name: bytes) -> None:
    session.options, session.name = options, name
    session.version, session.time_digits, session.settings = of_its_gateway


def grant(venue: Venue, record: bytes) -> Answer:
    user_id, account_id, bits = _GRANT.unpack(record)
    is_account_known = account_id == 0 or venue.account(account_id) is not None
    if not 1 <= user_id <= len(venue.users) or not is_account_known:
        return RejectReason.UNKNOWN_ID, user_id
    is_misplaced = bits & Entitlement.RISK and (account_id or not venue.has_rules_9)
    if venue.refuses(entitlements=bits > _ENTITLEMENTS_MAX or is_misplaced):
        return RejectReason.BAD_VALUE, user_id
    keeps = venue.grants.get((user_id, account_id), 0) & DISABLED if bits else 0
    venue.grants[user_id, account_id] = bits | keeps
    return RejectReason.NONE, user_id
