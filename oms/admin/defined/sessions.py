"""The operations that add and change the sessions of users."""

from typing import Annotated, Final

from msgspec import Meta

from oms.admin.common_fields import User
from oms.admin.fields import described, nothing_named
from oms.admin.inheritance import cancels_on_disconnect, inherited_controls
from oms.admin.instruments import UNSIGNED, ascii_name
from oms.admin.invalid import usable, wrong
from oms.admin.names import BLANKS, Names
from oms.admin.operation import About, Definition, Facts, Operation, Plan, Result, Step, one_step
from oms.admin.wanted import rows_named_by
from oms.bounds import SOUP_USER_BYTES
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.directory_parts import Also, RowSelection, counts_of
from oms.messages.enums import Protocol, SessionOption, SessionSetting
from oms.messages.fix_versions import VERSION_NAMES, parse_version
from oms.messages.rule_versions import RULES_COMPLETE_REPORTS

_NAME_BYTES_MAX: Final = {Protocol.FIX: 32, Protocol.OUCH: SOUP_USER_BYTES}
_PROTOCOLS: Final = {one.name.lower(): one for one in _NAME_BYTES_MAX}
_FIX_FIELDS: Final = (
    "reset_seq_on_logon", "drop_copy", "keep_user_tags", "complete_reports", "time_digits",
    "version",
)  # fmt: skip
VERSIONS: Final = VERSION_NAMES

Name = Annotated[
    str,
    described(
        "The name that the client logs in with: SenderCompID (49) for FIX, or the user name for"
        " OUCH."
    ),
]
DefaultAccount = Annotated[str, described("The default account, for orders that specify none.")]
CancelOnDisconnect = Annotated[
    bool,
    described(
        "Whether the session's open orders are canceled when it is logged out. A new order entry"
        " session has its user's setting.",
        flags=("--cancel-on-disconnect/--keep-orders",),
    ),
]
ResetSeqOnLogon = Annotated[
    bool,
    described(
        "Whether both FIX sequence numbers are reset to 1 at each Logon. A new session continues"
        " them through the trading day.",
        flags=("--reset-seq-on-logon/--numbers-go-on", "--numbers-begin-at-logon"),
    ),
]
DropCopy = Annotated[
    bool,
    described(
        "Whether this is a FIX drop copy session, which receives the execution reports of all"
        " accounts on which the user has the drop_copy permission, and cannot enter orders. A new"
        " session enters orders.",
        flags=("--drop-copy/--enters-orders", "--reads-copies"),
    ),
]
KeepUserTags = Annotated[
    bool,
    described(
        "Whether unknown user-defined FIX tags (5000 and above) are accepted. A new session rejects"
        " them.",
        flags=("--keep-user-tags/--refuse-user-tags",),
    ),
]
CompleteReports = Annotated[
    bool,
    described(
        "Whether FIX fills have their fees, every bust is an ExecutionReport, and reports that may"
        " have been lost are repeated with PossResend (97). A new session has basic reports.",
        flags=("--complete-reports/--basic-reports",),
    ),
]
TimeDigits = Annotated[
    int, described("The number of fractional digits in FIX timestamps: 3, 6 or 9.")
]
Version = Annotated[
    str,
    described(
        "The FIX version: 4.4, 4.2, 5.0SP2 (over FIXT.1.1), or either, which accepts all three. It"
        " applies from the next Logon.",
        choices=tuple(VERSIONS),
    ),
]


class _Settings(Definition, frozen=True, kw_only=True):
    """The settings of a session other than its name. None keeps the present value."""

    account: DefaultAccount | None = None
    cancel_on_disconnect: CancelOnDisconnect | None = None
    reset_seq_on_logon: ResetSeqOnLogon | None = None
    drop_copy: DropCopy | None = None
    keep_user_tags: KeepUserTags | None = None
    complete_reports: CompleteReports | None = None
    time_digits: TimeDigits | None = None
    version: Version | None = None

    def _fix_field(self) -> str:
        """Return the first given field that only FIX sessions have, or an empty string."""
        return next((name for name in _FIX_FIELDS if getattr(self, name) is not None), "")

    def _changed(self, now: views.SessionView, names: Names, new_name: str | None) -> ac.SetSession:
        """Return the command for a session with these changes."""
        account_id = now.default_account_id
        if self.account is not None:
            account_id = names.account(self.account).account_id
        name = now.name.strip(BLANKS)
        if new_name is not None and new_name != name:
            name = _free_name(new_name, now, names)
        if now.protocol != Protocol.FIX and self._fix_field():
            raise wrong(
                "these options only apply to FIX sessions",
                "an OUCH, HTTP or gRPC session has no version, drop copy, user tag, report, time"
                " digit or sequence reset setting",
                self._fix_field(),
            )
        if self.complete_reports:
            names.require_rules(RULES_COMPLETE_REPORTS)
        if self.time_digits not in {None, 3, 6, 9}:
            what = f"--time-digits {self.time_digits} is not valid"
            raise wrong(what, "the value must be 3, 6 or 9", "time_digits")
        options = _with_bit(
            now.options, SessionOption.CANCEL_ON_DISCONNECT, is_set=self.cancel_on_disconnect
        )
        settings = _with_bit(
            now.settings, SessionSetting.NUMBERS_BEGIN_AT_LOGON, is_set=self.reset_seq_on_logon
        )
        settings = _with_bit(
            settings, SessionSetting.COMPLETE_REPORTS, is_set=self.complete_reports
        )
        return ac.SetSession(
            *UNSIGNED,
            opened_session_id=now.session_id,
            default_account_id=account_id,
            options=_with_bit(options, SessionOption.READS_COPIES, is_set=self.drop_copy),
            version=now.version if self.version is None else _version(self.version),
            time_digits=now.time_digits if self.time_digits is None else self.time_digits,
            settings=_with_bit(
                settings, SessionSetting.KEEPS_USER_TAGS, is_set=self.keep_user_tags
            ),
            name=name.encode(),
        )


class SessionAdded(Result, frozen=True, kw_only=True):
    """The result of adding a session.

    Attributes:
        session_id: The session's number.
    """

    session_id: Annotated[int, Meta(description="The session's number.")]


class AddSession(_Settings, Operation[SessionAdded], frozen=True, kw_only=True):
    """Add a session for a user.

    The session uses the user's password and permissions, and inherits the user's kill switch and
    limits.

    Example: oms admin session add ANNA --name ANNA2
    """

    about = About(name="add-session", words="session add", group="Users", arguments=("user",))

    user: User
    name: Name
    protocol: Annotated[
        str, described("The session's protocol: fix or ouch.", choices=tuple(_PROTOCOLS))
    ] = "fix"

    def wanted(self) -> RowSelection | None:
        return rows_named_by(self, users=[self.name], sessions=[self.name])

    def plan(self, facts: Facts) -> Plan[SessionAdded]:
        protocol = _PROTOCOLS.get(self.protocol.lower())
        if protocol is None:
            what = f"cannot add a session for the protocol {self.protocol!r}"
            raise wrong(what, f"the protocols are {', '.join(_PROTOCOLS)}", "protocol")
        user_id, known = facts.names.user(self.user).user_id, facts.directory.sessions
        earlier = [one for one in known if one.user_id == user_id]
        default = earlier[0].default_account_id if earlier else 0
        options: int = SessionOption.NUMBERS_LOGINS if protocol is Protocol.FIX else 0
        inherited = []
        may_inherit = self.cancel_on_disconnect is None and not self.drop_copy
        if may_inherit and cancels_on_disconnect(earlier):
            options |= SessionOption.CANCEL_ON_DISCONNECT
            inherited.append("cancel on disconnect")
        new = views.SessionView(
            session_id=counts_of(facts.directory).sessions + 1, user_id=user_id, protocol=protocol,
            default_account_id=default, conn_epoch=0, is_logged_in=False, client_seq=0, out_seq=0,
            last_user_ref_num=0,
            options=options,
        )  # fmt: skip
        settled = self._changed(new, facts.names, self.name)
        command = ac.OpenSession(
            *UNSIGNED,
            opened_session_id=new.session_id,
            user_id=user_id,
            default_account_id=settled.default_account_id,
            protocol=protocol,
            options=settled.options,
            version=settled.version,
            time_digits=settled.time_digits,
            settings=settled.settings,
            name=settled.name,
        )
        sentence = (
            f"added session {new.session_id} of {self.user.upper()} for {protocol.name}:"
            f" {self.name}"
        )
        controls = inherited_controls(earlier, new.session_id)
        inherited += controls
        notes = (
            (f"the session inherits from its user: {', '.join(inherited)}",) if inherited else ()
        )
        step = Step([command, *controls.values()], sentence)
        return Plan([step], SessionAdded(session_id=new.session_id, notes=notes))


class SetSession(_Settings, Operation[Result], frozen=True, kw_only=True):
    """Change a session's settings.

    The session may be logged in. Omitted options keep their values.

    Example: oms admin session set ANNA2 --cancel-on-disconnect
    """

    about = About(name="set-session", words="session set", group="Users", arguments=("session",))

    session: Annotated[
        str, described("The session's name or number, as listed by `oms admin show directory`.")
    ]
    name: Name | None = None

    def wanted(self) -> RowSelection | None:
        names = [self.session, self.name]
        return rows_named_by(self, users=names, sessions=names, also=Also.OWNERS)

    def plan(self, facts: Facts) -> Plan[Result]:
        if self == SetSession(session=self.session):
            raise nothing_named(self)
        found = _find_session(self.session, facts.directory, is_of_fix=bool(self._fix_field()))
        command = self._changed(found, facts.names, self.name)
        note = ""
        if self.session.isdigit() and self.session.lstrip("0") != str(found.session_id):
            note = f"{self.session} was taken as a name, which selects session {found.session_id}"
        owners = (one for one in facts.directory.users if one.user_id == found.user_id)
        user = next(owners).name.strip(BLANKS)
        return one_step(f"changed session {self.session} of {user}", command, notes=[note])


def _version(text: str) -> int:
    version = parse_version(text)
    if version is None:
        why = f"the versions are {', '.join(VERSIONS)}"
        raise wrong(f"{text!r} is not a supported FIX version", why, "version")
    return version


def _find_session(which: str, directory: views.Directory, *, is_of_fix: bool) -> views.SessionView:
    """Find a session by its name, by the name of a user who has no other, or else by its number.

    With `is_of_fix`, only the user's FIX sessions count.
    """
    known = directory.sessions
    user_ids = {one.user_id for one in directory.users if one.name.strip(BLANKS) == which.upper()}
    found = (
        [one for one in known if which and one.name.strip(BLANKS) == which]
        or [
            one
            for one in known
            if one.user_id in user_ids and (not is_of_fix or one.protocol == Protocol.FIX)
        ]
        or [one for one in known if str(one.session_id) == which.lstrip("0")]
    )
    if not found:
        why = "`oms admin show directory` lists the sessions"
        raise wrong(f"there is no session {which!r}", why, "session")
    if len(found) > 1:
        numbers = ", ".join(f"{one.session_id} ({Protocol(one.protocol).name})" for one in found)
        why = f"specify the session by its number: {numbers}"
        raise wrong(f"{which} has {len(found)} sessions", why, "session")
    return found[0]


def _free_name(name: str, session: views.SessionView, names: Names) -> str:
    """Check that no other session or user has this name."""
    what = "invalid session name"
    with usable(what, "name"):
        ascii_name(name, "name", _NAME_BYTES_MAX.get(Protocol(session.protocol), 0))
    for other in names.directory.sessions:
        taken = other.name.strip(BLANKS)
        is_rival = other.protocol == session.protocol and other.session_id != session.session_id
        if is_rival and taken.upper() == name.upper():
            why = f"session {other.session_id} is already named {taken}"
            raise wrong(what, why if taken == name else f"{why}, in other letter case", "name")
    for user in names.directory.users:
        if user.user_id != session.user_id and user.name.strip(BLANKS) == name.upper():
            raise wrong(what, f"{name} is the name of another user", "name")
    return name


def _with_bit(bits: int, bit: int, *, is_set: bool | None) -> int:
    return bits if is_set is None else bits | bit if is_set else bits & ~bit
