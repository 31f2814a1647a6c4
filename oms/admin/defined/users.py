"""The operations that add users and set their permissions."""

from collections.abc import Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from oms.admin.common_fields import User
from oms.admin.fields import described
from oms.admin.genesis import ADMIN_USER_ID, OWN_ACCOUNT, ROLES, client_session
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.admin.names import BLANKS, Names
from oms.admin.new_names import VENUE, check_new_name
from oms.admin.operation import About, Facts, Operation, Plan, Prepared, Result, Step, one_step
from oms.admin.passwords import NOT_FOR_OUCH, check_login, password_commands, prepare_password
from oms.admin.wanted import rows_named_by
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.directory_parts import Also, RowSelection, counts_of
from oms.messages.enums import CredentialKind, Entitlement, Protocol, SessionOption
from oms.messages.records import RULES_OF_ACTS

_OPERATOR_ID: Final = 1

NewName = Annotated[
    str,
    described(
        "The user's name (not case-sensitive). OUCH allows 6 characters, and the other protocols"
        " 16."
    ),
]
Password = Annotated[
    str,
    described(
        "The user's password, with at least 8 characters (default: a generated one).",
        is_secret=True,
    ),
]
GeneratedPassword = Annotated[
    str | None, Meta(description="The generated password. It is not shown again.")
]
CancelOnDisconnect = Annotated[
    bool, described("Cancel the open orders of an OUCH or FIX session when it is logged out.")
]


class UserAdded(Result, frozen=True, kw_only=True):
    """The result of adding a user.

    Attributes:
        user_id: The user's number.
        user: The user's name, in capital letters.
        password: The generated password, or None if a password was given.
    """

    user_id: Annotated[int, Meta(description="The user's number.")]
    user: Annotated[str, Meta(description="The user's name, in capital letters.")]
    password: GeneratedPassword = None


class AddUser(Operation[UserAdded], frozen=True, kw_only=True):
    """Add a user with sessions and permissions on accounts.

    All of the accounts must belong to one participant. A user with a role needs no account. A
    generated password is shown only once.

    Example: oms admin user add ANNA --account NEW1
    """

    about = About(name="add-user", words="user add", group="Users", arguments=("name",))
    is_slow = True

    name: NewName
    accounts: Annotated[
        list[str],
        described(
            "The accounts that the user may trade for. The first is the default account.",
            flags=("--account",),
        ),
    ] = msgspec.field(default_factory=list)
    password: Password | None = None
    cancel_on_disconnect: CancelOnDisconnect = False
    role: (
        Annotated[
            str,
            described(
                "The user's role: admin, risk or read. Only the venue's owner can give a role.",
                choices=tuple(ROLES),
            ),
        ]
        | None
    ) = None
    participant: (
        Annotated[
            str,
            described(
                "The name or number of the user's participant (default: the owner of the accounts,"
                " or else the operator)."
            ),
        ]
        | None
    ) = None

    def prepare(self) -> Prepared:
        return prepare_password(self.password)

    def wanted(self) -> RowSelection | None:
        return rows_named_by(
            self,
            participants=[self.participant, str(_OPERATOR_ID)],
            users=[self.name],
            also=Also.PARTICIPANTS | Also.FIRST_SESSIONS,
        )

    def plan(self, facts: Facts) -> Plan[UserAdded]:
        names = facts.names
        accounts = [names.account(firm, "accounts") for firm in self.accounts]
        number = self._participant_id(names, accounts)
        steps = user_steps(
            facts, self.name, number, accounts, owner=names.participant_label(number),
            cancel_on_disconnect=self.cancel_on_disconnect,
        )  # fmt: skip
        user_id, name = counts_of(facts.directory).users + 1, self.name.upper()
        if self.role is not None:
            if self.role not in ROLES:
                why = f"the roles are {', '.join(ROLES)}"
                raise wrong(f"{self.role!r} is not a valid role", why, "role")
            grant = _grant(names, user_id, 0, ROLES[self.role])
            steps.append(Step([grant], f"{name} has the role {self.role}"))
        generated = facts.prepared.secret if self.password is None else None
        if self.cancel_on_disconnect:
            check_disconnect(steps, name)
        return Plan(steps, UserAdded(user_id=user_id, user=name, password=generated))

    def _participant_id(self, names: Names, accounts: Sequence[views.FirmView]) -> int:
        if not accounts and self.role is None:
            why = "a user needs an account to trade for, or a role"
            raise wrong("--account or --role is required", why, "accounts")
        owners = {one.participant_id for one in accounts}
        if self.participant is not None:
            owners.add(names.participant_id(self.participant))
        if len(owners) > 1:
            raise wrong(
                f"the accounts {', '.join(self.accounts)} belong to different participants"
                if self.participant is None
                else f"not all of the accounts belong to the participant {self.participant}",
                "a user belongs to one participant; `oms admin grant` adds permissions on the"
                " accounts of others",
                "accounts",
            )
        if not owners and self.role == "risk":
            why = "a risk officer controls the accounts of one participant"
            raise wrong("--participant is required", why, "participant")
        return owners.pop() if owners else _OPERATOR_ID


def _other_protocols(directory: views.Directory) -> list[Protocol]:
    spoken = {view.protocol for view in directory.sessions}
    return [one for one in (Protocol.FIX, Protocol.HTTP) if one in spoken]


def _may_have_unused_fix_gateway(directory: views.Directory) -> bool:
    """A FIX gateway has no session of its own, so a venue without users does not reveal it."""
    return not any(view.protocol in (Protocol.OUCH, Protocol.FIX) for view in directory.sessions)


def check_new_user(facts: Facts, name: str) -> bool:
    """Check a new user's name and password, and return whether they fit OUCH."""
    has_others = bool(_other_protocols(facts.directory))
    by_ouch = check_login(name, facts.prepared.secret, has_others=has_others)
    check_new_name("user", name.upper(), (one.name for one in facts.directory.users), "name")
    return by_ouch


def user_steps(
    facts: Facts,
    name: str,
    participant_id: int,
    accounts: Sequence[views.FirmView],
    *,
    owner: str,
    cancel_on_disconnect: bool,
) -> list[Step]:
    """Return the steps that add a user, with a session for each protocol of the venue."""
    directory, prepared = facts.directory, facts.prepared
    by_ouch, others = check_new_user(facts, name), _other_protocols(directory)
    if _may_have_unused_fix_gateway(directory):
        others = [Protocol.FIX, *others]
    name, user_id = name.upper(), counts_of(directory).users + 1
    first = views.CredentialView(0, CredentialKind.OUCH_PASSWORD, *prepared.ouch_hash)
    commands: list[ac.AdminCommand] = [
        ac.AddUser(*UNSIGNED, user_id, participant_id, name.encode(), *prepared.ouch_hash),
        *password_commands(user_id, prepared, [first], by_ouch=by_ouch),
    ]
    sentence = f"added user {user_id} {name} of {owner}"
    steps = [Step(commands, sentence if by_ouch else sentence + NOT_FOR_OUCH)]
    for account in accounts:
        grant = ac.Grant(*UNSIGNED, user_id, account.account_id, OWN_ACCOUNT)
        steps.append(Step([grant], f"{name} may use account {account.firm.strip(BLANKS)}"))
    options = SessionOption.CANCEL_ON_DISCONNECT if cancel_on_disconnect else 0
    default_id = accounts[0].account_id if accounts else 0
    ouch = ac.OpenSession(*UNSIGNED, 0, user_id, default_id, Protocol.OUCH, int(options))
    opened = [ouch] if by_ouch else []
    opened += [client_session(ouch, protocol) for protocol in others]
    for number, one in enumerate(opened, counts_of(directory).sessions + 1):
        protocol = "" if one is ouch else f" for {Protocol(one.protocol).name}"
        command = msgspec.structs.replace(one, opened_session_id=number)
        steps.append(Step([command], f"added session {number} of {name}{protocol}"))
    return steps


def check_disconnect(steps: Sequence[Step], name: str) -> None:
    """Reject cancel on disconnect if none of the new sessions can store it."""
    commands = (command for step in steps for command in step.commands)
    if not any(
        isinstance(one, ac.OpenSession) and one.options & SessionOption.CANCEL_ON_DISCONNECT
        for one in commands
    ):
        raise wrong(
            f"cancel on disconnect would have no effect for {name}",
            "the user gets no OUCH or FIX session; state it for each session that you add later",
            "cancel_on_disconnect",
        )


class Grant(Operation[Result], frozen=True, kw_only=True):
    """Set a user's permissions on an account, or a user's role.

    The list replaces the user's previous permissions on that account. On `venue`, the permissions
    admin, risk and read are the roles of administrator, risk officer and auditor. Only the
    venue's owner can give or remove a role.

    Example: oms admin grant GUEST GST enter,cancel,read
    """

    about = About(
        name="grant", words="grant", group="Users", arguments=("user", "account", "rights")
    )

    user: User
    account: Annotated[
        str, described("The account, or `venue` for permissions on the whole venue.")
    ]
    rights: Annotated[
        str,
        described(
            "A comma-separated list of enter, cancel, drop_copy, read, risk and admin, or `none`."
        ),
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        names, bits = facts.names, _rights(self.rights)
        account_id = 0 if self.account == VENUE else names.account(self.account).account_id
        user_id = names.user(self.user).user_id
        if account_id and bits & Entitlement.RISK:
            why = "a risk officer controls all accounts of the user's participant"
            raise wrong("the permission risk is only valid on `venue`", why, "rights")
        if account_id and bits & Entitlement.ADMIN:
            why = "an administrator controls the whole venue"
            raise wrong("the permission admin is only valid on `venue`", why, "rights")
        if (user_id, account_id) == (ADMIN_USER_ID, 0) and not bits & Entitlement.ADMIN:
            why = "it is the user of `oms admin`, so nobody could administer the venue afterwards"
            raise wrong(f"{self.user.upper()} must keep the permission admin", why, "rights")
        return one_step(
            f"user {self.user} has these permissions on {self.account}: {self.rights}",
            _grant(names, user_id, account_id, bits),
        )


def _grant(names: Names, user_id: int, account_id: int, bits: Entitlement) -> ac.Grant:
    if bits & Entitlement.RISK:
        names.require_rules(RULES_OF_ACTS)
    return ac.Grant(*UNSIGNED, user_id, account_id, int(bits))


def _rights(text: str) -> Entitlement:
    bits, names = Entitlement(0), [name.strip() for name in text.upper().split(",")]
    for name in names:
        if name in Entitlement.__members__:
            bits |= Entitlement[name]
        elif name != "NONE":
            why = f"the permissions are {', '.join(Entitlement.__members__)}"
            raise wrong(f"{name!r} is not a valid permission", why, "rights")
    if bits and "NONE" in names:
        why = "none removes every permission, so it must stand alone"
        raise wrong("the permissions contradict each other", why, "rights")
    return bits


class ShareClientOrderIds(Operation[Result], frozen=True, kw_only=True):
    """Make a user share the client order IDs of another user.

    An ID that one user has used is then unavailable to the other, and each user can refer to
    the orders of both.

    Example: oms admin user names-of ANNA GUEST
    """

    about = About(
        name="share-client-order-ids",
        words="user names-of",
        group="Users",
        arguments=("user", "other"),
    )

    user: User
    other: Annotated[
        str,
        described(
            "The user whose client order IDs to share. Repeat the first name to end the sharing."
        ),
    ]

    def plan(self, facts: Facts) -> Plan[Result]:
        user, owner = facts.names.user(self.user), facts.names.user(self.other, "other")
        if user.user_id == owner.user_id:
            owner_id, ids = 0, "its own client order IDs"
        else:
            owner_id, ids = owner.user_id, f"the client order IDs of {self.other.upper()}"
        command = ac.SetUser(*UNSIGNED, user.user_id, owner_id)
        return one_step(f"{self.user.upper()} uses {ids}", command)
