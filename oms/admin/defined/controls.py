"""The operations that decide which orders are rejected: kill switches and restrictions."""

import shlex
from collections.abc import Sequence
from typing import Annotated, Final

from oms.admin import halt_notes
from oms.admin.common_fields import Account, Cancel, Symbol
from oms.admin.defined.limits import account_read
from oms.admin.defined.user_status import STAYS_DISABLED
from oms.admin.fields import NOT_REPORTED, U32_MAX, described
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.admin.limits_and_fees import SELF_TRADE_MODES
from oms.admin.names import BLANKS, Names
from oms.admin.operation import About, Facts, Operation, Plan, Read, Result, Role, one_step
from oms.admin.wanted import rows_named_by
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import KillScope, LimitOption, Restriction

_SCOPES: Final = ("venue", "user", "account", "instrument")
Scope = Annotated[str, described("The scope: venue, user, account or instrument.", choices=_SCOPES)]
Name = Annotated[
    str, described("The name of the user, account or instrument. Omit it for the venue.")
]


class Kill(Operation[Result], frozen=True, kw_only=True):
    """Turn on a kill switch, which rejects new orders.

    Replace requests are also rejected. Open orders stay in the book and can be canceled. Under the
    switch of a user or an account, a triggered stop-loss still closes its position.

    Example: oms admin kill account GST
    """

    about = About(
        name="kill",
        words="kill",
        group="Risk controls",
        arguments=("scope", "name"),
        role=Role.RISK,
        is_destructive=True,
    )

    scope: Scope
    name: Name = ""

    def wanted(self) -> RowSelection | None:
        return _killed_rows(self)

    def plan(self, facts: Facts) -> Plan[Result]:
        commands = _kill_commands(facts.names, self.scope, self.name, is_killed=True)
        return one_step(f"new orders are rejected: {self.scope} {self.name}".rstrip(), *commands)


class Unkill(Operation[Result], frozen=True, kw_only=True):
    """Turn off a kill switch.

    For an account, this also clears a trip by a daily limit. Raise that limit first, or the next
    fill trips the account again.

    Example: oms admin unkill account GST
    """

    about = About(name="unkill", words="unkill", group="Risk controls", arguments=("scope", "name"))

    scope: Scope
    name: Name = ""

    def wanted(self) -> RowSelection | None:
        if self.scope == "venue":
            return RowSelection(also=Also.ALL_INSTRUMENTS)
        return _killed_rows(self, Also.GRANTEES if self.scope == "account" else Also.ACCOUNTS)

    def reads(self, names: Names) -> Sequence[Read]:
        ids: set[int] = set()
        if self.name and self.scope == "account":
            ids = {names.account(self.name, "name").account_id}
        elif self.name and self.scope == "user":
            ids = {one.default_account_id for one in names.sessions(self.name, "name")}
            ids.update(names.user(self.name, "name").entitlements)
        return [account_read(names, number) for number in sorted(ids) if number]

    def plan(self, facts: Facts) -> Plan[Result]:
        commands = _kill_commands(facts.names, self.scope, self.name, is_killed=False)
        notes = self._remaining_stops(facts)
        effect = "the kill switch is off" if notes else "new orders are accepted again"
        accounts = facts.views(views.AccountView)
        if self.scope == "account" and any(one.day_limits.tripped_by for one in accounts):
            notes.append("the account's trip by a daily limit is cleared too")
        return one_step(f"{effect}: {self.scope} {self.name}".rstrip(), *commands, notes=notes)

    def _remaining_stops(self, facts: Facts) -> list[str]:
        """Describe what still rejects orders in this scope."""
        directory, names = facts.directory, facts.names
        if self.scope == "venue":
            return halt_notes.killed_instruments(directory) + halt_notes.still_halted(directory)
        notes = [halt_notes.VENUE_IS_KILLED] if directory.is_killed else []
        if self.scope == "instrument":
            instrument = names.instrument(self.name, "name")
            return notes + halt_notes.still_halted(directory, instrument.instrument_id)
        if self.scope == "account":
            return notes + _killed_users(directory, names.account(self.name, "name").account_id)
        if names.user(self.name, "name").is_disabled:
            notes.append(STAYS_DISABLED)
        return notes + _killed_accounts(facts)


def _killed_users(directory: views.Directory, account_id: int) -> list[str]:
    killed = {one.user_id for one in directory.sessions if one.is_killed}
    return [
        _still_on("user", one.name)
        for one in directory.users
        if one.user_id in killed and one.entitlements.get(account_id)
    ]


def _killed_accounts(facts: Facts) -> list[str]:
    killed = {one.account_id for one in facts.views(views.AccountView) if one.is_killed}
    accounts = facts.directory.accounts
    return [_still_on("account", one.firm) for one in accounts if one.account_id in killed]


def _still_on(scope: str, name: str) -> str:
    target = f"{scope} {shlex.quote(name.strip(BLANKS))}"
    return f"a kill switch is on for {target}; turn it off with `oms admin unkill {target}`"


def _killed_rows(operation: Kill | Unkill, also: Also = Also.SESSIONS) -> RowSelection | None:
    name = [operation.name]
    return rows_named_by(operation, symbols=name, accounts=name, users=name, also=also)


def _kill_commands(names: Names, where: str, name: str, *, is_killed: bool) -> list[ac.SetKill]:
    if where not in _SCOPES:
        why = "the scopes are venue, user, account and instrument"
        raise wrong(f"{where!r} is not a valid scope", why, "scope")
    if (where == "venue") != (not name):
        why = "the scopes user, account and instrument require a name, and venue takes none"
        raise wrong("the name does not match the scope", why, "name")
    scope, ids = KillScope.VENUE, [0]
    if where == "user":
        scope, ids = KillScope.SESSION, [one.session_id for one in names.sessions(name, "name")]
    elif where == "account":
        scope, ids = KillScope.ACCOUNT, [names.account(name, "name").account_id]
    elif where == "instrument":
        scope, ids = KillScope.INSTRUMENT, [names.instrument(name, "name").instrument_id]
    return [ac.SetKill(*UNSIGNED, scope, number, int(is_killed)) for number in ids]


class Restrict(Operation[Result], frozen=True, kw_only=True):
    """Restrict the orders that an instrument accepts.

    The named restrictions are added to those of the instrument, or of the account in that
    instrument. Only --lift removes restrictions.

    Example: oms admin restrict ALDER --no-short
    """

    about = About(
        name="restrict",
        words="restrict",
        group="Risk controls",
        arguments=("symbol",),
        role=Role.RISK,
        is_destructive=True,
    )

    symbol: Symbol
    account: (
        Annotated[str, described("Restrict only this account (default: all accounts).")] | None
    ) = None
    no_buy: Annotated[bool, described("Reject buy orders.")] = False
    no_sell: Annotated[bool, described("Reject sell orders, including short sales.")] = False
    no_short: Annotated[bool, described("Reject short sales.")] = False
    close_only: Annotated[bool, described("Accept only orders that reduce a position.")] = False
    lift: Annotated[bool, described("Remove the named restrictions, or all if none is named.")] = (
        False
    )
    cancel: Cancel = False

    def reads(self, names: Names) -> Sequence[Read]:
        if self.account is None:
            return []
        account_id = names.account(self.account).account_id
        instrument_ids = (names.instrument(self.symbol).instrument_id,)
        request = link.GetAccount(
            account_id, names.directory.applied_index, instrument_ids=instrument_ids
        )
        return [Read(request, views.AccountView)]

    def plan(self, facts: Facts) -> Plan[Result]:
        named = (
            (self.no_buy, Restriction.NO_BUY),
            (self.no_sell, Restriction.NO_SELL),
            (self.no_short, Restriction.NO_SHORT),
            (self.close_only, Restriction.CLOSE_ONLY),
        )
        given = sum(bit for is_named, bit in named if is_named)
        if not (given or self.lift):
            raise wrong(
                "a restriction or --lift is required",
                "the restrictions are --no-buy, --no-sell, --no-short and --close-only",
                "lift",
            )
        instrument = facts.names.instrument(self.symbol)
        present = self._present(facts, instrument)
        bits = present & ~(given or present) if self.lift else present | given
        command = ac.SetRestriction(
            *UNSIGNED,
            instrument.instrument_id,
            0 if self.account is None else facts.names.account(self.account).account_id,
            bits,
            LimitOption.CANCEL_BREACHES if self.cancel else 0,
        )
        for_account = "" if self.account is None else f" for account {self.account}"
        shown = ", ".join(restriction_names(bits)) or "not restricted"
        return one_step(f"{self.symbol}{for_account}: {shown}", command)

    def _present(self, facts: Facts, instrument: views.InstrumentView) -> int:
        if self.account is None:
            return instrument.restriction
        (account,) = facts.views(views.AccountView)
        own = (one for one in account.positions if one.instrument_id == instrument.instrument_id)
        return next((position.restriction for position in own), 0)


def restriction_names(bits: int) -> list[str]:
    return [str(bit.name).lower().replace("_", "-") for bit in Restriction if bits & bit]


class SetSelfTrade(Operation[Result], frozen=True, kw_only=True):
    """Set an account's self-trade prevention mode.

    An omitted --group keeps the account's group.

    Example: oms admin self-trade GST oldest
    """

    about = About(
        name="set-self-trade",
        words="self-trade",
        group="Risk controls",
        arguments=("account", "mode"),
        role=Role.RISK,
    )

    account: Account
    mode: Annotated[
        str,
        described(
            "The order to cancel: newest, oldest or both. decrement reduces both orders, and none"
            " lets them trade.",
            choices=tuple(SELF_TRADE_MODES),
        ),
    ]
    group: (
        Annotated[
            int,
            described(
                "Prevent trades between all accounts with this group number (0: no group).",
                ge=0,
                le=U32_MAX,
            ),
        ]
        | None
    ) = None

    def reads(self, names: Names) -> Sequence[Read]:
        account_id = names.account(self.account).account_id
        request = link.GetAccount(account_id, names.directory.applied_index, instrument_ids=())
        return [Read(request, views.AccountView)]

    def plan(self, facts: Facts) -> Plan[Result]:
        if self.mode not in SELF_TRADE_MODES:
            why = f"the modes are {', '.join(SELF_TRADE_MODES)}"
            raise wrong(f"{self.mode!r} is not a valid self-trade prevention mode", why, "mode")
        (now,) = facts.views(views.AccountView)
        group = now.self_trade_group if self.group is None else self.group
        if group is None:
            raise wrong("--group is required", NOT_REPORTED, "group")
        return one_step(
            f"account {self.account}: self-trade prevention {self.mode}, group {group or 'none'}",
            ac.SetSelfTrade(*UNSIGNED, now.account_id, group, int(SELF_TRADE_MODES[self.mode])),
        )
