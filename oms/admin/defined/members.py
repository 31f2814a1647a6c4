"""The operations that add participants, accounts and traders."""

from typing import Annotated, Final

import msgspec
from msgspec import Meta

from oms.admin.common_fields import ORDER_QTY_HELP, LongLimit, OrderValue, ShortLimit
from oms.admin.decimals import quantity_text, to_money, to_text
from oms.admin.defined.limits import unit_notes
from oms.admin.defined.users import (
    CancelOnDisconnect,
    NewName,
    Password,
    UserAdded,
    check_new_user,
    user_steps,
)
from oms.admin.fields import I64_MAX, described
from oms.admin.genesis import add_account
from oms.admin.instruments import UNSIGNED, ascii_name
from oms.admin.invalid import usable, wrong
from oms.admin.names import BLANKS, Names, quantity_of
from oms.admin.operation import About, Facts, Operation, Plan, Prepared, Result, Step
from oms.admin.passwords import prepare_password
from oms.bounds import FIRM_BYTES, MONEY_MAX, USER_NAME_BYTES_MAX
from oms.config import AccountConfig
from oms.messages import admin_commands as ac
from oms.messages import views

_DEFAULTS: Final = AccountConfig("", "")
_SYMBOLS_MAX: Final = 20  # With the other commands of a trader, they fit into one act.

Cash = Annotated[
    str, described("The initial cash, in the venue's first currency.", is_decimal=True)
]
AccountId = Annotated[int, Meta(description="The account's number.")]
ParticipantId = Annotated[int, Meta(description="The participant's number.")]


class ParticipantAdded(Result, frozen=True, kw_only=True):
    """The result of adding a participant.

    Attributes:
        participant_id: The participant's number.
    """

    participant_id: ParticipantId


class AddParticipant(Operation[ParticipantAdded], frozen=True, kw_only=True):
    """Add a participant, which is a member firm.

    Example: oms admin participant add "WEST WIND"
    """

    about = About(
        name="add-participant", words="participant add", group="Members", arguments=("name",)
    )

    name: Annotated[str, described("The participant's name, up to 16 characters.")]

    def plan(self, facts: Facts) -> Plan[ParticipantAdded]:
        number, step = _participant_step(facts.names, self.name, "name")
        return Plan([step], ParticipantAdded(participant_id=number))


def _participant_step(names: Names, name: str, field: str) -> tuple[int, Step]:
    known = names.participants()
    with usable("cannot add the participant", field):
        encoded = ascii_name(name, "participant", USER_NAME_BYTES_MAX)
        if name.isdigit():
            raise ValueError(f"the name {name} must not consist only of digits")
        if name in known.values():
            raise ValueError(f"participant {name} already exists")
    number = max(known) + 1
    command = ac.AddParticipant(*UNSIGNED, number, encoded)
    return number, Step([command], f"added participant {number} {name}")


class AccountAdded(Result, frozen=True, kw_only=True):
    """The result of adding an account.

    Attributes:
        account_id: The account's number.
    """

    account_id: AccountId


class AddAccount(Operation[AccountAdded], frozen=True, kw_only=True):
    """Add an account for a participant.

    Example: oms admin account add NEW1 --participant NORTH --cash 100000
    """

    about = About(name="add-account", words="account add", group="Members", arguments=("account",))

    account: Annotated[
        str, described("The account's name, up to 4 characters. OUCH sends it as the firm.")
    ]
    participant: Annotated[
        str, described("The name or number of the participant that owns the account.")
    ]
    cash: Cash = "0"
    max_order_qty: Annotated[int, described(ORDER_QTY_HELP, ge=1, le=I64_MAX)] = (
        _DEFAULTS.max_order_qty
    )
    max_order_value: OrderValue = _DEFAULTS.max_order_value
    long_limit: LongLimit = _DEFAULTS.long_limit
    short_limit: ShortLimit = _DEFAULTS.short_limit
    name: Annotated[
        str, described("A name of up to 32 characters, for FIX and `oms admin` (default: none).")
    ] = ""

    def plan(self, facts: Facts) -> Plan[AccountAdded]:
        steps = self.steps(facts.names, facts.names.participant_id(self.participant))
        notes = unit_notes([self.max_order_qty], facts.directory)
        return Plan(steps, AccountAdded(account_id=len(facts.directory.accounts) + 1, notes=notes))

    def steps(self, names: Names, participant_id: int) -> list[Step]:
        """Return the steps that add the account and deposit its cash."""
        what, known = "cannot add the account", names.directory.accounts
        taken = {text.strip(BLANKS) for view in known for text in (view.firm, view.name)} - {""}
        for field, text in (("account", self.account), ("name", self.name)):
            if text in taken:
                raise wrong(what, f"account {text} already exists", field)
        with usable("invalid cash", "cash"):
            cash = to_money(self.cash, "cash")
        with usable(what, "max_order_value"):
            to_money(self.max_order_value, f"account {self.account}, max_order_value")
        with usable(what, "account"):
            ascii_name(self.account, f"account {self.account}", FIRM_BYTES)
        config = AccountConfig(
            firm=self.account,
            participant=self.participant,
            max_order_qty=self.max_order_qty,
            max_order_value=self.max_order_value,
            long_limit=self.long_limit,
            short_limit=self.short_limit,
            name=self.name,
        )
        number = len(known) + 1
        with usable(what, "name"):  # The other fields have been checked.
            command = add_account(config, number, participant_id)
        steps = [Step([command], f"added account {number} {self.account}")]
        if cash:
            sentence = f"deposited {to_text(cash)} into account {self.account}"
            steps.append(Step([ac.DepositCash(*UNSIGNED, number, cash)], sentence))
        return steps


class TraderAdded(UserAdded, frozen=True, kw_only=True):
    """The result of adding a trader. It also has the attributes of `UserAdded`.

    Attributes:
        account: The account's name.
        account_id: The account's number.
        participant_id: The participant's number.
    """

    account: Annotated[str, Meta(description="The account's name.")]
    account_id: AccountId
    participant_id: ParticipantId


class AddTrader(Operation[TraderAdded], frozen=True, kw_only=True):
    """Add a user with an account of its own, and with cash and shares.

    The participant is added too if it does not exist. The user gets a session for each protocol
    of the venue. A generated password is shown only once.

    Example: oms admin trader add NORA --cash 100000 --shares ALDER=500
    """

    about = About(name="add-trader", words="trader add", group="Members", arguments=("name",))
    is_slow = True

    name: NewName
    account: (
        Annotated[
            str,
            described(
                "The new account's name, up to 4 characters (default: the first 4 characters of"
                " the user's name)."
            ),
        ]
        | None
    ) = None
    participant: (
        Annotated[str, described("The participant's name or number (default: the user's name).")]
        | None
    ) = None
    cash: Cash = "0"
    shares: Annotated[
        dict[str, str],
        described(
            f"The initial number of shares by symbol, for up to {_SYMBOLS_MAX} instruments. Their"
            " cost is the last price, or else the reference price.",
            is_decimal=True,
        ),
    ] = msgspec.field(default_factory=dict)
    short_limit: ShortLimit = _DEFAULTS.short_limit
    password: Password | None = None
    cancel_on_disconnect: CancelOnDisconnect = False

    def prepare(self) -> Prepared:
        return prepare_password(self.password)

    def plan(self, facts: Facts) -> Plan[TraderAdded]:
        names, user = facts.names, self.name.upper()
        check_new_user(facts, self.name)  # The other names are derived from this one.
        firm = user[:FIRM_BYTES].rstrip() if self.account is None else self.account
        participant = user if self.participant is None else self.participant
        steps = []
        if participant in names.participants().values() or (self.participant or "").isdigit():
            participant_id = names.participant_id(participant)
        else:
            participant_id, step = _participant_step(names, participant, "participant")
            steps.append(step)
        account = views.FirmView(len(facts.directory.accounts) + 1, participant_id, firm)
        steps += AddAccount(
            account=firm, participant=participant, cash=self.cash, short_limit=self.short_limit
        ).steps(names, participant_id)
        steps += self._share_steps(names, account)
        steps += user_steps(
            facts, self.name, participant_id, [account],
            cancel_on_disconnect=self.cancel_on_disconnect,
        )  # fmt: skip
        added = TraderAdded(
            user_id=len(facts.directory.users) + 1,
            user=user,
            password=facts.prepared.secret if self.password is None else None,
            account=firm,
            account_id=account.account_id,
            participant_id=participant_id,
        )
        return Plan(steps, added)

    def _share_steps(self, names: Names, account: views.FirmView) -> list[Step]:
        if len(self.shares) > _SYMBOLS_MAX:
            why = f"at most {_SYMBOLS_MAX} are allowed; deposit the other shares afterwards"
            raise wrong("too many instruments", why, "shares")
        steps = []
        for symbol, text in self.shares.items():
            one = names.instrument(symbol, "shares")
            quantity = quantity_of(text, one, "shares")
            if not 0 < quantity <= MONEY_MAX:
                why = f"the number of {symbol} shares must be above 0 and within range"
                raise wrong("invalid quantity", why, "shares")
            cost = min(quantity * (one.last_price or one.reference_price), MONEY_MAX)
            command = ac.DepositShares(
                *UNSIGNED, account.account_id, one.instrument_id, quantity, cost=cost
            )
            what = f"{quantity_text(quantity, one.quantity_scale)} {symbol}"
            steps.append(Step([command], f"deposited {what} into account {account.firm}"))
        return steps
