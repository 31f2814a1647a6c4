"""Finds the commands that an import still has to send. It only reads the venue.

A trader is added in this order: participant, user, password, account, cash, shares, permission and
sessions. The user comes before the money, so a trader who was paid is always found by name. The
sessions come last, so a trader without one has not traded, and the account shows which deposits
were made. The plan thus depends only on replicated state, and not on the day or on the leader.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import chain
from typing import Final, NamedTuple

from msgspec.structs import replace

from oms.admin import capacity, credentials
from oms.admin.defined.members import AddTrader
from oms.admin.importing.checking import RowChecker
from oms.admin.importing.password_file import Entry, import_id, new_password
from oms.admin.importing.sheet import Problem, Sheet
from oms.admin.missing_protections import account_notes, compared_accounts
from oms.admin.names import BLANKS
from oms.admin.new_names import account_names, numbered_accounts, preferred_accounts
from oms.admin.operation import Facts
from oms.admin.session import AdminSession
from oms.admin.short_sales import collateral_notes
from oms.bounds import MONEY_MAX
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.decimals import to_text, to_units
from oms.messages.enums import CredentialKind, Protocol
from oms.messages.passwords import is_right_password

_TERMS_MIN: Final = 3  # With fewer rows, as in 100, 200 and 300, a sum is likely to be chance.
COMMAND_ORDER: Final = (
    ac.AddParticipant, ac.AddUser, ac.SetCredential, ac.AddAccount, ac.SetRisk, ac.DepositCash,
    ac.DepositShares, ac.Grant, ac.OpenSession,
)  # fmt: skip


class Work(NamedTuple):
    """What remains to be done for one row. The commands are unsorted, and lack the hashes."""

    row: int
    trader: AddTrader
    entry: Entry
    commands: list[ac.AdminCommand]
    is_started: bool
    owner: str
    has_ouch: bool


@dataclass(eq=False)
class _Conflict(Exception):
    """A row contradicts another row or the venue."""

    column: str
    text: str


class ImportPlan:
    """The work for each row. It must not be carried out if there are `errors`."""

    def __init__(
        self,
        sheet: Sheet,
        earlier: dict[str, Entry],
        directory: views.Directory,
        session: AdminSession,
    ) -> None:
        self.work: list[Work] = []
        self.notes: list[str] = []
        self._earlier, self._directory, self._session = earlier, directory, session
        self._users = {one.name.strip(BLANKS): one for one in directory.users}
        self._accounts = {one.firm.strip(BLANKS): one for one in directory.accounts}
        self._existing_names = account_names(directory.accounts)
        self._protocols = defaultdict[int, set[int]](set)
        for one in directory.sessions:
            self._protocols[one.user_id].add(one.protocol)
        self._accounts_in_use = {one.default_account_id for one in directory.sessions}
        self._participants = Facts(directory).names.participants()
        self._new_participants: dict[bytes, int] = {}
        self._added = Counter[type]()
        self._first_rows: dict[tuple[str, str], int] = {}
        self._candidates: dict[str, Iterator[str]] = {}
        self._checker = RowChecker(sheet, directory)
        traders = {row.number: found for row in sheet.rows if (found := self._checker.trader(row))}
        # A default name must not take what a later row specifies, or an earlier run has chosen.
        self._taken = self._existing_names | {one.account or "" for one in traders.values()}
        self._taken |= {one.account for one in earlier.values() if one.name in self._users}
        unnamed = [one.name for one in traders.values() if not one.account]
        self._preferred = {name for user in unnamed for name in preferred_accounts(user)}
        problems = self._checker.problems
        for number, trader in traders.items():
            try:
                self.work.append(self._plan_row(number, trader))
            except _Conflict as conflict:
                problems.append(Problem(number, conflict.column, conflict.text))
        problems += [*self._excess_deposits(), *self._row_of_totals()]
        self.notes += dict.fromkeys(self._collateral_notes())
        self.notes += self._protection_notes()
        self.shortages = self._shortages()
        self.errors = [*map(str, sorted(problems, key=lambda one: one.row)), *self.shortages]

    def _plan_row(self, row: int, trader: AddTrader) -> Work:
        self._claim(row, "name", trader.name)
        user, entry = self._users.get(trader.name), self._entry(trader)
        self._claim(row, "account", entry.account)
        plan = self._checker.plan_alone(replace(trader, account=entry.account))
        commands = plan.commands
        has_ouch = any(getattr(one, "protocol", None) == Protocol.OUCH for one in commands)
        participant_id, account = plan.details.participant_id, self._own_account(entry, user)
        if user is not None:
            if user.participant_id != participant_id:
                raise _Conflict("name", f"user {entry.name} already exists in another participant")
            commands = self._remaining(commands, user, account)
            if not _has_password(user, trader.password or entry.password):
                self.notes.append(
                    f"row {row}: {entry.name} keeps a password that this import did not set; the"
                    " user was changed or added by another command, or the password was edited"
                )
        elif isinstance(first := commands[0], ac.AddParticipant):
            if first.name in self._new_participants:
                del commands[0]
            number = participant_id + len(self._new_participants)
            participant_id = self._new_participants.setdefault(first.name, number)
        owner = f"participant {trader.participant or trader.name}"
        if user is None and participant_id in self._participants:
            owner = f"existing {owner}"
        numbered = list(self._numbered(commands, participant_id, user, account))
        return Work(row, trader, entry, numbered, user is not None, owner, has_ouch)

    def _claim(self, row: int, column: str, name: str) -> None:
        first = self._first_rows.setdefault((column, name), row)
        if first != row:
            raise _Conflict(column, f"{name} is already used in row {first}")

    def _entry(self, trader: AddTrader) -> Entry:
        name, identity = trader.name, import_id(self._directory.cluster_id, trader)
        user, earlier = self._users.get(name), self._earlier.get(name)
        if user is None:
            password = (earlier.password if earlier else "") or new_password()
            account = trader.account or self._free_account(name)
            return Entry(name, account, "" if trader.password else password, identity)
        if earlier is None:
            raise _Conflict(
                "name",
                f"user {name} already exists; delete the row, or continue an earlier import with"
                " its --passwords file",
            )
        account = trader.account or earlier.account
        is_settled = self._protocols[user.user_id] or self._is_own(earlier.account, user)
        if earlier.import_id != identity or (is_settled and account != earlier.account):
            raise _Conflict(
                "",
                f"{name} was imported with other values, and an import does not change a trader;"
                " restore the row's values",
            )
        return earlier._replace(account=account)

    def _free_account(self, user: str) -> str:
        """Choose a default name. A numbered name is never one that another row prefers."""
        preferred = preferred_accounts(user)
        numbered = self._candidates.setdefault(preferred[0], numbered_accounts(user))
        others = (one for one in numbered if one not in self._preferred)
        name = next(one for one in chain(preferred, others) if one not in self._taken)
        self._taken.add(name)
        return name

    def _is_own(self, name: str, user: views.UserView) -> bool:
        """Whether an account exists, and has not been added for somebody else since a run."""
        account = self._accounts.get(name)
        if account is None or account.participant_id != user.participant_id:
            return False
        has_sessions = bool(self._protocols[user.user_id])
        return has_sessions or account.account_id not in self._accounts_in_use

    def _own_account(self, entry: Entry, user: views.UserView | None) -> views.FirmView | None:
        """Return the account that an earlier run has added, or None if it must be added."""
        name = entry.account
        if user is not None:
            if name == self._earlier[entry.name].account and self._is_own(name, user):
                return self._accounts[name]
            if self._protocols[user.user_id]:
                raise _Conflict("name", f"user {entry.name} already exists with another account")
        if name in self._existing_names:
            why = f"account {name} already exists; specify another name in the column `account`"
            raise _Conflict("account", why)
        return None

    def _remaining(
        self, commands: list[ac.AdminCommand], user: views.UserView, account: views.FirmView | None
    ) -> list[ac.AdminCommand]:
        """Return the commands that an earlier run has not applied."""
        if protocols := self._protocols[user.user_id]:
            sessions = (one for one in commands if isinstance(one, ac.OpenSession))
            return [one for one in sessions if one.protocol not in protocols]
        done: set[type] = {ac.AddUser}
        if account or any(one.kind == CredentialKind.PASSWORD for one in user.credentials):
            done.add(ac.SetCredential)
        held = dict[int, int]()
        if account is not None:
            request = link.GetAccount(account.account_id, self._directory.applied_index)
            view = self._session.read(request, views.AccountView)
            held = {one.instrument_id: one.qty for one in view.positions if one.qty}
            done |= {ac.AddAccount, ac.SetRisk} if view.cash or held else {ac.AddAccount}
            cash = sum(one.amount for one in commands if isinstance(one, ac.DepositCash))
            if cash and view.cash not in {0, cash}:
                raise _Conflict(
                    "cash",
                    f"the cash of account {account.firm.strip(BLANKS)} was changed to"
                    f" {to_text(view.cash)} after the interruption; bring it to {to_text(cash)}"
                    " with `oms admin deposit`",
                )
            if view.cash:
                done.add(ac.DepositCash)
            shares = (one for one in commands if isinstance(one, ac.DepositShares))
            if any(held.get(one.instrument_id, one.amount) != one.amount for one in shares):
                self.notes.append(
                    f"the shares of account {account.firm.strip(BLANKS)} were changed after the"
                    " interruption; the import adds nothing to a position that exists"
                )
        return [
            one
            for one in commands
            if type(one) not in done and getattr(one, "instrument_id", None) not in held
        ]

    def _numbered(
        self,
        commands: list[ac.AdminCommand],
        participant_id: int,
        user: views.UserView | None,
        account: views.FirmView | None,
    ) -> Iterator[ac.AdminCommand]:
        """Replace the provisional numbers with those that follow the earlier rows."""
        directory, added = self._directory, self._added
        next_account = len(directory.accounts) + added[ac.AddAccount] + 1
        numbers = dict.fromkeys(
            ("account_id", "default_account_id", "scope_id"),
            account.account_id if account else next_account,
        )
        numbers["participant_id"] = participant_id
        numbers["user_id"] = user.user_id if user else len(directory.users) + added[ac.AddUser] + 1
        for command in commands:
            added[type(command)] += 1
            numbers["opened_session_id"] = len(directory.sessions) + added[ac.OpenSession]
            own = {name: number for name, number in numbers.items() if hasattr(command, name)}
            yield replace(command, **own)

    def _collateral_notes(self) -> Iterator[str]:
        for work in self.work:
            if work.commands:
                yield from collateral_notes(
                    self._directory,
                    self._directory.account_defaults,
                    short_limit=work.trader.short_limit,
                    setting=work.trader.short_collateral,
                )

    def _protection_notes(self) -> Iterator[str]:
        directory, pending = self._directory, [work for work in self.work if work.commands]
        if not pending:
            return
        reads = compared_accounts(directory)
        others = [self._session.read(read.request, views.AccountView) for read in reads]
        is_given = all(work.trader.short_collateral is not None for work in pending)
        given = ["short_collateral"] if is_given else []
        yield from account_notes("an imported account", directory, others, given=given)

    def _row_of_totals(self) -> Iterator[Problem]:
        """Recognize a total by its amount, because its label can be in any language."""
        amounts = [to_units(work.trader.cash, "cash") for work in self.work]
        terms = [amount for amount in amounts[:-1] if amount]
        if len(terms) >= _TERMS_MIN and sum(terms) == amounts[-1] and not self.work[-1].is_started:
            why = "this is the total of the rows above; delete it, or move it up if it is a trader"
            yield Problem(self.work[-1].row, "cash", why)

    def _excess_deposits(self) -> Iterator[Problem]:
        totals = self._session.read(link.GetTotals(self._directory.applied_index), views.Totals)
        issued = Counter({0: totals.cash_issued} | totals.shares_issued)
        for work in self.work:
            for command in work.commands:
                if isinstance(command, ac.DepositCash | ac.DepositShares):
                    asset = getattr(command, "instrument_id", 0)
                    if issued[asset] + command.amount <= MONEY_MAX:
                        issued[asset] += command.amount
                    else:
                        why = "the total of all accounts would exceed what the venue can hold"
                        yield Problem(work.row, "shares" if asset else "cash", why)

    def _shortages(self) -> list[str]:
        reads = capacity.position_reads(self._directory, self._added[ac.DepositShares])
        facts = Facts(self._directory, [self._session.read(*read) for read in reads])
        return capacity.shortages(facts, [one for work in self.work for one in work.commands])


def _has_password(user: views.UserView, password: str) -> bool:
    return any(
        is_right_password(
            password.encode(),
            salt=one.salt,
            key_hash=one.verifier,
            is_exact=one.kind == CredentialKind.PASSWORD,
        )
        for one in user.credentials
        if one.kind in credentials.PASSWORDS
    )
