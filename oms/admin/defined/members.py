"""The operations that add participants, accounts and traders."""

from collections.abc import Iterable, Sequence
from typing import Annotated, Final

import msgspec
from msgspec import Meta

from oms.admin.capacity import position_reads
from oms.admin.common_fields import LongLimit, OrderValue, ShortCollateral, ShortLimit
from oms.admin.default_limits import SIZES, default_sizes
from oms.admin.defined.limits import unit_notes
from oms.admin.defined.users import (
    CancelOnDisconnect,
    NewName,
    Password,
    UserAdded,
    check_disconnect,
    check_new_user,
    user_steps,
)
from oms.admin.fields import I64_MAX, described
from oms.admin.genesis import add_account
from oms.admin.instruments import UNSIGNED, ascii_name
from oms.admin.invalid import of_item, usable, wrong
from oms.admin.missing_prices import current_cost
from oms.admin.missing_protections import account_notes, compared_accounts
from oms.admin.names import BLANKS, Names, quantity_of
from oms.admin.new_names import account_names, check_new_name, default_account_name, likely_accounts
from oms.admin.operation import About, Facts, Operation, Plan, Prepared, Read, Result, Step
from oms.admin.passwords import prepare_password
from oms.admin.short_sales import collateral_notes
from oms.admin.wanted import rows_named_by
from oms.bounds import FIRM_BYTES, MONEY_MAX, USER_NAME_BYTES_MAX
from oms.config import AccountConfig, AccountLimitsConfig
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.decimals import quantity_text, to_money, to_text
from oms.messages.directory_parts import Also, RowSelection, counts_of
from oms.messages.enums import RiskField, RiskScope
from oms.messages.limits import table
from oms.messages.rule_versions import RULES_SHORT_COLLATERAL

_ORDER_QTY_HELP: Final = table.help_of(table.BY_NAME["max_order_qty"])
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

    def wanted(self) -> RowSelection | None:
        return rows_named_by(self, participants=[self.name])

    def plan(self, facts: Facts) -> Plan[ParticipantAdded]:
        number, step = _participant_step(facts.names, self.name, "name")
        return Plan([step], ParticipantAdded(participant_id=number))


def _participant_step(names: Names, name: str, field: str) -> tuple[int, Step]:
    known = names.participants()
    check_new_name("participant", name, known.values(), field)
    with usable("cannot add the participant", field):
        encoded = ascii_name(name, "participant", USER_NAME_BYTES_MAX)
        if name.isdigit():
            raise ValueError(f"the name {name} must not consist only of digits")
    number = counts_of(names.directory).participants + 1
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

    An omitted limit follows the venue's default, which `oms admin set-risk --account default`
    changes. If the venue has no such default, the account gets the default of a new venue as its
    own limit.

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
    max_order_qty: Annotated[int, described(_ORDER_QTY_HELP, ge=1, le=I64_MAX)] | None = None
    max_order_value: OrderValue | None = None
    long_limit: LongLimit | None = None
    short_limit: ShortLimit | None = None
    short_collateral: ShortCollateral | None = None
    name: Annotated[
        str, described("A name of up to 32 characters, for FIX and administration (default: none).")
    ] = ""

    def wanted(self) -> RowSelection | None:
        return rows_named_by(
            self,
            participants=[self.participant],
            accounts=[self.name],
            also=Also.UNUSUAL_INSTRUMENTS,
        )

    def reads(self, names: Names) -> Sequence[Read]:
        others = compared_accounts(names.directory)
        return others if self.cash == "0" else [*others, _issued_read(())]

    def plan(self, facts: Facts) -> Plan[AccountAdded]:
        number = facts.names.participant_id(self.participant)
        return self.plan_for(facts, number, facts.names.participant_label(number))

    def plan_for(self, facts: Facts, participant_id: int, owner: str) -> Plan[AccountAdded]:
        """Plan the account and its cash, for a participant that need not exist yet."""
        directory = facts.directory
        taken = [text for view in directory.accounts for text in (view.firm, view.name)]
        check_new_name("account", self.account, taken, "account")
        check_new_name("account", self.name, taken, "name")
        with usable("invalid cash", "cash"):
            cash = to_money(self.cash, "cash")
        for totals in facts.views(views.Totals):
            _check_total(totals.cash_issued + cash, "cash", "cash")
        number = counts_of(directory).accounts + 1
        followed = {
            name: value
            for name, value in default_sizes(directory).items()
            if getattr(self, name) is None
        }
        # The account starts with the defaults' values, so that it is never less limited.
        added = msgspec.structs.replace(self._command(number, participant_id), **followed)
        commands: list[ac.AdminCommand] = [added]
        bits = sum(SIZES[name] for name in followed)
        risk = ac.SetRisk(*UNSIGNED, RiskScope.ACCOUNT, number, 0, defaults=bits)
        if self.short_collateral is not None:
            facts.names.require_rules(RULES_SHORT_COLLATERAL)
            risk = msgspec.structs.replace(
                risk,
                fields=int(RiskField.SHORT_COLLATERAL),
                short_collateral=int(self.short_collateral),
            )
        if risk.fields or risk.defaults:
            commands.append(risk)
        steps = [Step(commands, f"added account {number} {self.account} of {owner}")]
        if cash:
            sentence = f"deposited {to_text(cash)} into account {self.account}"
            steps.append(Step([ac.DepositCash(*UNSIGNED, number, cash)], sentence))
        notes = unit_notes([added.max_order_qty], directory)
        notes += collateral_notes(
            directory,
            directory.account_defaults,
            short_limit=self.short_limit,
            setting=self.short_collateral,
        )
        given = [name for name in self.__struct_fields__ if getattr(self, name) is not None]
        others = facts.views(views.AccountView)
        notes += account_notes(f"account {self.account}", directory, others, given=given)
        return Plan(steps, AccountAdded(account_id=number, notes=notes))

    def _command(self, number: int, participant_id: int) -> ac.AddAccount:
        what = "cannot add the account"
        if self.max_order_value is not None:
            with usable(what, "max_order_value"):
                to_money(self.max_order_value, f"account {self.account}, max_order_value")
        with usable(what, "account"):
            ascii_name(self.account, f"account {self.account}", FIRM_BYTES)
        given = {name: value for name in SIZES if (value := getattr(self, name)) is not None}
        config = AccountConfig(self.account, self.participant, name=self.name, **given)
        with usable(what, "name"):  # The other fields have been checked.
            return add_account(config, number, participant_id, AccountLimitsConfig())


def _issued_read(instrument_ids: Iterable[int]) -> Read:
    return Read(link.GetTotals(issued_of=tuple(instrument_ids)), views.Totals)


def _check_total(total: int, what: str, field: str) -> None:
    """Reject a deposit that the engine would reject after the account has been added."""
    if total > MONEY_MAX:
        why = f"the {what} of all accounts together would exceed what the venue can hold"
        raise wrong(f"invalid {field}", why, field)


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
    of the venue. A generated password is shown only once. The account's limits are those of an
    account that is added with `oms admin account add`.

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
                " the user's name, or a numbered name such as NOR2 if that account exists)."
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
            "The initial number of shares by symbol. Their cost is the last price, or else the"
            " reference price.",
            is_decimal=True,
        ),
    ] = msgspec.field(default_factory=dict)
    short_limit: ShortLimit | None = None
    short_collateral: ShortCollateral | None = None
    password: Password | None = None
    cancel_on_disconnect: CancelOnDisconnect = False

    def prepare(self) -> Prepared:
        return prepare_password(self.password)

    def wanted(self) -> RowSelection | None:
        return rows_named_by(
            self,
            symbols=self.shares,
            participants=[self.name if self.participant is None else self.participant],
            accounts=likely_accounts(self.name) if self.account is None else (),
            users=[self.name],
            also=Also.UNUSUAL_INSTRUMENTS | Also.FIRST_SESSIONS,
        )

    def reads(self, names: Names) -> Sequence[Read]:
        others = compared_accounts(names.directory)
        if self.cash == "0" and not self.shares:
            return others
        instruments = names.directory.instruments
        named = (
            one.instrument_id for one in instruments if one.symbol.strip(BLANKS) in self.shares
        )
        return [*others, _issued_read(named), *position_reads(names.directory, len(self.shares))]

    def plan(self, facts: Facts) -> Plan[TraderAdded]:
        names, user = facts.names, self.name.upper()
        check_new_user(facts, self.name)  # The other names are derived from this one.
        firm = self._default_account(facts.directory) if self.account is None else self.account
        participant = user if self.participant is None else self.participant
        steps: list[Step] = []
        if participant in names.participants().values() or (self.participant or "").isdigit():
            participant_id = names.participant_id(participant)
            owner = names.participant_label(participant_id)
        else:
            participant_id, step = _participant_step(names, participant, "participant")
            steps.append(step)
            owner = f"participant {participant}"
        account = views.FirmView(counts_of(facts.directory).accounts + 1, participant_id, firm)
        of_account = AddAccount(
            account=firm,
            participant=participant,
            cash=self.cash,
            short_limit=self.short_limit,
            short_collateral=self.short_collateral,
        ).plan_for(facts, participant_id, owner)
        steps += [*of_account.steps, *self._share_steps(facts, account)]
        steps += user_steps(
            facts, self.name, participant_id, [account], owner=owner,
            cancel_on_disconnect=self.cancel_on_disconnect,
        )  # fmt: skip
        if self.cancel_on_disconnect:
            check_disconnect(steps, user)
        added = TraderAdded(
            user_id=counts_of(facts.directory).users + 1,
            user=user,
            password=facts.prepared.secret if self.password is None else None,
            account=firm,
            account_id=account.account_id,
            participant_id=participant_id,
            notes=of_account.details.notes,
        )
        return Plan(steps, added)

    def _default_account(self, directory: views.Directory) -> str:
        firm = default_account_name(self.name, account_names(directory.accounts))
        if directory.counts is not None and firm not in likely_accounts(self.name):
            # The caller then plans again with the whole directory.
            raise wrong("cannot choose a name for the account", "too many are taken", "account")
        return firm

    def _share_steps(self, facts: Facts, account: views.FirmView) -> list[Step]:
        steps = []
        for symbol, text in self.shares.items():
            with of_item(symbol):
                one = facts.names.instrument(symbol, "shares")
                if one.is_delisted:
                    raise wrong(f"cannot deposit {symbol}", "the instrument was delisted", "shares")
                quantity = quantity_of(text, one, "shares")
                if not 0 < quantity <= MONEY_MAX:
                    why = f"the number of {symbol} shares must be above 0 and within range"
                    raise wrong("invalid quantity", why, "shares")
                for totals in facts.views(views.Totals):
                    issued = totals.shares_issued.get(one.instrument_id, 0)
                    _check_total(issued + quantity, f"{symbol} shares", "shares")
                cost = current_cost(quantity, one, "shares")
            command = ac.DepositShares(
                *UNSIGNED, account.account_id, one.instrument_id, quantity, cost=cost
            )
            what = f"{quantity_text(quantity, one.quantity_scale)} {symbol}"
            steps.append(Step([command], f"deposited {what} into account {account.firm}"))
        return steps
