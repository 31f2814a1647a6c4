"""`oms admin session`: adds and changes sessions of logins; further ones have names."""

from dataclasses import dataclass
from typing import Annotated, Final

import typer

from oms.admin.instruments import ascii_name
from oms.bounds import SOUP_USER_BYTES
from oms.cli.admin.administrator import (
    UNSIGNED,
    Names,
    administrator,
    applied,
    names_of,
    nothing_named,
    usable,
    wrong,
)
from oms.cli.options import Data, with_options
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.enums import FixVersion, Protocol, SessionOption, SessionSetting

_BLANKS: Final = "\0 "
_NAME_BYTES_MAX: Final = {Protocol.FIX: 32, Protocol.OUCH: SOUP_USER_BYTES}
VERSIONS: Final = {
    "4.4": FixVersion.FIX44, "4.2": FixVersion.FIX42, "either": FixVersion.EITHER,
}  # fmt: skip

app = typer.Typer(help="Add or change a user's FIX and OUCH sessions.", no_args_is_help=True)

NAME_HELP = (
    "The name that the client logs in with: SenderCompID (49) for FIX, or the user name for OUCH."
)


@dataclass(frozen=True, slots=True)
class SessionSettings:
    """The options of a session besides its name; None: not given."""

    account: Annotated[
        str | None, typer.Option(help="The default account, for orders that specify none.")
    ] = None
    cancel_on_disconnect: Annotated[
        bool | None,
        typer.Option(
            "--cancel-on-disconnect/--keep-orders",
            help="Cancel or keep the session's open orders when it is logged out. A new"
            " session keeps them.",
        ),
    ] = None
    numbers_begin_at_logon: Annotated[
        bool | None,
        typer.Option(
            "--reset-seq-on-logon/--numbers-go-on",
            "--numbers-begin-at-logon",
            help="Reset both FIX sequence numbers to 1 at each Logon, or continue them through"
            " the trading day. A new session continues them.",
        ),
    ] = None
    reads_copies: Annotated[
        bool | None,
        typer.Option(
            "--drop-copy/--enters-orders",
            "--reads-copies",
            help="Make this a FIX drop copy session, or an order entry session. A drop copy"
            " session receives the execution reports of all accounts on which the user"
            " has the drop_copy permission, and cannot enter orders. A new session enters"
            " orders.",
        ),
    ] = None
    user_tags: Annotated[
        bool | None,
        typer.Option(
            "--keep-user-tags/--refuse-user-tags",
            help="Accept or reject unknown user-defined FIX tags (5000 and above). A new"
            " session rejects them.",
        ),
    ] = None
    time_digits: Annotated[
        int | None,
        typer.Option(help="The number of fractional digits in FIX timestamps: 3, 6 or 9."),
    ] = None
    version: Annotated[
        str | None,
        typer.Option(help="The FIX version: 4.4, 4.2 or either. It applies from the next Logon."),
    ] = None

    @property
    def is_of_fix(self) -> bool:
        """Whether there is an option that only sessions of FIX have."""
        said = (
            self.numbers_begin_at_logon, self.reads_copies, self.user_tags, self.time_digits,
            self.version,
        )  # fmt: skip
        return any(one is not None for one in said)

    def over(self, now: views.SessionView, names: Names, called: str | None) -> ac.SetSession:
        """The command for the present session with the given changes. `called`: its new name."""
        account_id = now.default_account_id
        if self.account is not None:
            account_id = names.account(self.account).account_id
        name = now.name.strip(_BLANKS)
        if called is not None and called != name:
            name = _free_name(called, now, names)
        if now.protocol != Protocol.FIX and self.is_of_fix:
            raise wrong(
                "these options only apply to FIX sessions",
                "an OUCH, HTTP or gRPC session has no version, drop copy, user tag, time"
                " digit or sequence reset setting",
            )
        if self.time_digits not in {None, 3, 6, 9}:
            raise wrong(
                f"--time-digits {self.time_digits} is not valid", "the value must be 3, 6 or 9"
            )
        version = now.version
        if self.version is not None:
            said = self.version.lower().removeprefix("fix.")
            if said not in VERSIONS:
                raise wrong(
                    f"{self.version!r} is not a supported FIX version",
                    f"the versions are {', '.join(VERSIONS)}",
                )
            version = VERSIONS[said]
        options = _with_bit(
            now.options, SessionOption.CANCEL_ON_DISCONNECT, is_set=self.cancel_on_disconnect
        )
        settings = _with_bit(
            now.settings, SessionSetting.NUMBERS_BEGIN_AT_LOGON, is_set=self.numbers_begin_at_logon
        )
        return ac.SetSession(
            *UNSIGNED,
            opened_session_id=now.session_id,
            default_account_id=account_id,
            options=_with_bit(options, SessionOption.READS_COPIES, is_set=self.reads_copies),
            version=version,
            time_digits=now.time_digits if self.time_digits is None else self.time_digits,
            settings=_with_bit(settings, SessionSetting.KEEPS_USER_TAGS, is_set=self.user_tags),
            name=name.encode(),
        )


@app.command()
@with_options
def add(
    user: Annotated[str, typer.Argument(help="The user's name.")],
    data: Data,
    name: Annotated[str, typer.Option(help=NAME_HELP)],
    *,
    protocol: Annotated[str, typer.Option(help="The session's protocol: fix or ouch.")] = "fix",
    wanted: SessionSettings,
) -> None:
    """Add a session for a user.

    The session uses the user's password and permissions.

    Example: oms admin session add ANNA --name ANNA2
    """
    spoken = {one.name.lower(): one for one in _NAME_BYTES_MAX}
    if protocol.lower() not in spoken:
        raise wrong(
            f"cannot add a session for the protocol {protocol!r}",
            f"the protocols are {', '.join(spoken)}",
        )
    with administrator(data) as session:
        names = names_of(session)
        user_id = names.user(user).user_id
        known = names.directory.sessions
        default = next((one.default_account_id for one in known if one.user_id == user_id), 0)
        kind = spoken[protocol.lower()]
        options = SessionOption.NUMBERS_LOGINS if kind is Protocol.FIX else 0
        new = views.SessionView(
            session_id=len(known) + 1, user_id=user_id, protocol=kind, default_account_id=default,
            conn_epoch=0, is_logged_in=False, client_seq=0, out_seq=0, last_user_ref_num=0,
            options=options,
        )  # fmt: skip
        settled = wanted.over(new, names, name)
        event = session.execute(
            ac.OpenSession(
                *UNSIGNED,
                opened_session_id=new.session_id,
                user_id=user_id,
                default_account_id=settled.default_account_id,
                protocol=kind,
                options=settled.options,
                version=settled.version,
                time_digits=settled.time_digits,
                settings=settled.settings,
                name=settled.name,
            )
        )
    called = settled.name.decode()
    applied(event, f"added session {new.session_id} of {user.upper()} for {kind.name}: {called}")


@app.command("set")
@with_options
def change(
    session: Annotated[
        str,
        typer.Argument(
            help="The session's name or number, as listed by `oms admin show directory`."
        ),
    ],
    data: Data,
    *,
    name: Annotated[str | None, typer.Option(help=NAME_HELP)] = None,
    wanted: SessionSettings,
) -> None:
    """Change a session's settings.

    The session may be logged in. Omitted options keep their values.

    Example: oms admin session set ANNA2 --cancel-on-disconnect
    """
    if name is None and wanted == SessionSettings():
        raise nothing_named("oms admin session set")
    with administrator(data) as administration:
        names = names_of(administration)
        found = _find_session(session, names, is_of_fix=wanted.is_of_fix)
        event = administration.execute(wanted.over(found, names, name))
    applied(event, f"changed session {session}")


def _find_session(which: str, names: Names, *, is_of_fix: bool) -> views.SessionView:
    """Find a session by its name, its number, or its login's name: then it is the login's only one,
    or with `is_of_fix` the only one of FIX. Raises: SettingsError.
    """
    known = names.directory.sessions
    user_ids = {
        one.user_id for one in names.directory.users if one.name.strip(_BLANKS) == which.upper()
    }
    found = (
        [one for one in known if one.name.strip(_BLANKS) == which]
        or [one for one in known if str(one.session_id) == which]
        or [
            one
            for one in known
            if one.user_id in user_ids and (not is_of_fix or one.protocol == Protocol.FIX)
        ]
    )
    if not found:
        raise wrong(
            f"there is no session {which!r}", "`oms admin show directory` lists the sessions"
        )
    if len(found) > 1:
        numbers = ", ".join(f"{one.session_id} ({Protocol(one.protocol).name})" for one in found)
        raise wrong(
            f"{which} has {len(found)} sessions", f"specify the session by its number: {numbers}"
        )
    return found[0]


def _free_name(name: str, session: views.SessionView, names: Names) -> str:
    """Check that no other session or login has this name. Raises: SettingsError."""
    what = "invalid session name"
    with usable(what):
        ascii_name(name, "name", _NAME_BYTES_MAX.get(Protocol(session.protocol), 0))
    for other in names.directory.sessions:
        if (other.name.strip(_BLANKS), other.protocol) == (name, session.protocol):
            raise wrong(what, f"session {other.session_id} is already named {name}")
    for user in names.directory.users:
        if user.user_id != session.user_id and user.name.strip(_BLANKS) == name.upper():
            raise wrong(what, f"{name} is the name of another user")
    return name


def _with_bit(bits: int, bit: int, *, is_set: bool | None) -> int:
    return bits if is_set is None else bits | bit if is_set else bits & ~bit
