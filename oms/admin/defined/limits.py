"""The operations that set the risk limits of accounts and sessions."""

from collections.abc import Iterable, Sequence
from typing import Annotated, Final

from oms.admin.common_fields import Account, Cancel, LongLimit, OrderQty, OrderValue, ShortLimit
from oms.admin.default_limits import SIZES, reach_notes
from oms.admin.fields import described, nothing_named
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import usable, wrong
from oms.admin.limit_values import by_name, limit_field, stored_values
from oms.admin.missing_prices import holding_warnings
from oms.admin.names import BLANKS, Names, units
from oms.admin.new_names import DEFAULT
from oms.admin.operation import (
    About,
    Definition,
    Facts,
    Operation,
    Plan,
    Read,
    Result,
    Role,
    one_step,
)
from oms.admin.quantity_limits import allowed_text, unusual_groups
from oms.admin.short_sales import collateral_notes
from oms.admin.wanted import rows_named_by
from oms.bounds import LIMIT_WINDOW_MAX_NS, ORDER_RATE_MAX
from oms.messages import admin_commands as ac
from oms.messages import link, views
from oms.messages.decimals import to_money
from oms.messages.directory_parts import Also, RowSelection
from oms.messages.enums import LimitOption, RiskField, RiskScope
from oms.messages.limit_views import NO_LIMITS, LimitsView
from oms.messages.limits import table
from oms.messages.limits.row import Limit, Unit, mask_of
from oms.messages.records import RULES_OF_GUARANTEES
from oms.messages.rule_versions import RULES_OLDEST
from oms.messages.trips import trip_of
from oms.messages.words import NS_PER_MS

_RATE_WINDOW_MS: Final = int(table.BY_KEY["rate_window_ms"].configured_default)


def _by_option(rows: Iterable[Limit]) -> dict[str, int]:
    """Return the bit of each limit, by the name that `--follow` has for it."""
    separate = (row for row in rows if row not in table.OF_RATE[1:])
    return {row.name.removesuffix("_ns").replace("_", "-"): row.bit for row in separate}


FIELDS: Final = _by_option(table.OF_SET_RISK)
DAY_FIELDS: Final = _by_option(table.IN_DAY)
# `--follow` also accepts the names of the fields, with hyphens or underscores.
_OTHER_SPELLINGS: Final = {
    row.key.replace("_", "-"): name for row in table.LIMITS for name in _by_option([row])
}

RiskAccount = Annotated[
    str, described("The account to change, or `default` for the defaults of all accounts.")
]
RiskUser = Annotated[
    str,
    described("The user whose sessions to change, or `default` for the defaults of all sessions."),
]
Follow = Annotated[
    str,
    described("Reset these limits to the venue's defaults, for example order-rate,max-exposure."),
]


class _Sizes(Definition, frozen=True, kw_only=True):
    """The order size and position limits. None keeps the present value."""

    max_order_qty: OrderQty | None = None
    max_order_value: OrderValue | None = None
    long_limit: LongLimit | None = None
    short_limit: ShortLimit | None = None

    def wanted(self) -> RowSelection | None:
        return rows_named_by(self, also=Also.UNUSUAL_INSTRUMENTS)

    def _unit_notes(self, directory: views.Directory) -> tuple[str, ...]:
        return unit_notes((self.max_order_qty, self.long_limit, self.short_limit), directory)


class SetLimits(_Sizes, Operation[Result], frozen=True, kw_only=True):
    """Set an account's order size and position limits.

    Omitted options keep their values. Open orders are not affected.

    Example: oms admin limits GST --max-order-qty 10000
    """

    about = About(
        name="set-limits",
        words="limits",
        group="Risk controls",
        arguments=("account",),
        role=Role.RISK,
    )

    account: Account

    def reads(self, names: Names) -> Sequence[Read]:
        return [account_read(names, names.account(self.account).account_id)]

    def plan(self, facts: Facts) -> Plan[Result]:
        if self == SetLimits(account=self.account):
            raise nothing_named(self)
        (now,), value = facts.views(views.AccountView), self.max_order_value
        command: ac.AdminCommand = ac.SetLimits(
            *UNSIGNED,
            now.account_id,
            now.max_order_qty if self.max_order_qty is None else self.max_order_qty,
            now.max_order_value if value is None else units(value, "max_order_value"),
            now.long_limit if self.long_limit is None else self.long_limit,
            now.short_limit if self.short_limit is None else self.short_limit,
        )
        if any(getattr(self, name) is None for name in SIZES):
            # The command above would stop the omitted limits from following the defaults, and
            # would undo a change that somebody has made since they were read.
            given = SetRisk(**{name: getattr(self, name) for name in SIZES})
            command = given.command(RiskScope.ACCOUNT, now.account_id)
        sentence = f"changed the limits of account {self.account}"
        notes = self._unit_notes(facts.directory)
        notes += collateral_notes(facts.directory, now.limits, short_limit=self.short_limit)
        return one_step(sentence, command, notes=notes)


class SetRisk(_Sizes, Operation[Result], frozen=True, kw_only=True):
    """Set rate limits, daily limits and other risk limits.

    Specify either --account or --user. Sessions only have --order-rate, with its reserve and
    window, and --max-open-orders. Omitted limits keep their values. A new rate limit has a window
    of 1,000 ms and no reserve. An account that reaches a daily limit can only reduce its positions.

    Example: oms admin set-risk --account GST --order-rate 100
    """

    about = About(name="set-risk", words="set-risk", group="Risk controls", role=Role.RISK)

    account: RiskAccount | None = None
    user: RiskUser | None = None
    max_open_orders: Annotated[int, limit_field("max_open_orders")] | None = None
    max_exposure: Annotated[str, limit_field("max_exposure")] | None = None
    order_rate: Annotated[int, limit_field("order_rate")] | None = None
    cancel_reserve: Annotated[int, limit_field("cancel_reserve")] | None = None
    rate_window_ms: Annotated[int, limit_field("rate_window_ms")] | None = None
    duplicate_window_ms: Annotated[int, limit_field("duplicate_window_ms")] | None = None
    short_sale: Annotated[bool, limit_field("short_sale")] | None = None
    short_collateral: Annotated[bool, limit_field("short_collateral")] | None = None
    max_day_loss: Annotated[str, limit_field("max_day_loss")] | None = None
    max_day_value: Annotated[str, limit_field("max_day_value")] | None = None
    max_day_fills: Annotated[int, limit_field("max_day_fills")] | None = None
    day_loss_from_close: Annotated[bool, limit_field("day_loss_from_close")] | None = None
    # `make reference` writes the next lines from oms/messages/limits/table.py.

    follow: Follow = ""
    cancel: Cancel = False

    def wanted(self) -> RowSelection | None:
        return None if DEFAULT in {self.account, self.user} else super().wanted()

    def reads(self, names: Names) -> Sequence[Read]:
        if self.account is None or self.user is not None:
            return []
        if self.account == DEFAULT:
            return [account_read(names, one.account_id) for one in names.directory.accounts]
        account_id = names.account(self.account).account_id
        is_needed = self._sets_rate() or self.short_limit or self.max_day_loss
        return [account_read(names, account_id)] if is_needed else []

    def plan(self, facts: Facts) -> Plan[Result]:
        if (self.account is None) == (self.user is None):
            raise wrong(
                "exactly one of --account and --user is required",
                "the command changes the limits of either an account or a user",
                "account",
            )
        kind, name = (
            ("user", self.user or "") if self.account is None else ("account", self.account)
        )
        scope = RiskScope.SESSION if kind == "user" else RiskScope.ACCOUNT
        present = _present_limits(facts, scope, name)
        others = [self.command(scope, number, now or NO_LIMITS) for number, now in present.items()]
        _require_rules(facts, table.OF_SET_RISK, others[0])
        daily = self._day_command(others[0].scope_id)
        if daily.fields or daily.defaults:
            if kind == "user":
                raise wrong("daily limits require --account", "a user has no daily limits", "user")
            _require_rules(facts, table.IN_DAY, daily)
        both: list[ac.SetRisk | ac.SetDayLimits] = [*others, daily]
        commands = [one for one in both if one.fields or one.defaults]
        if not commands:
            raise nothing_named(self, besides=("account", "user", "cancel"))
        whose, notes = f"{kind} {name}", self._unit_notes(facts.directory)
        if name == DEFAULT:
            whose = f"all {kind}s that use the defaults"
            notes = (*_notes_on_defaults(facts, others[0], daily), *notes)
        follows = others[0].defaults & RiskField.SHORT_COLLATERAL
        limits = facts.directory.account_defaults if follows else present[others[0].scope_id]
        notes += collateral_notes(
            facts.directory, limits, short_limit=self.short_limit, setting=self.short_collateral
        )
        notes += holding_warnings(facts, daily)
        return one_step(f"changed the limits of {whose}", *commands, notes=notes)

    def command(self, scope: RiskScope, scope_id: int, now: LimitsView = NO_LIMITS) -> ac.SetRisk:
        """Return the command for all but the daily limits. An omitted limit is 0 in it."""
        rate = dict(zip(table.OF_RATE, self._rate(now), strict=True)) if self._sets_rate() else {}
        others = [row for row in table.OF_SET_RISK if row not in table.OF_RATE]
        for row in others:
            if row.unit is Unit.DURATION:
                _check_window(getattr(self, row.key), row.key)
        defaults = sum(FIELDS.get(name, 0) for name in self._names_to_follow())
        values = rate | stored_values(self, others, units)
        return ac.SetRisk(
            *UNSIGNED,
            scope,
            scope_id,
            fields=mask_of(values),
            defaults=defaults,
            options=LimitOption.CANCEL_BREACHES if self.cancel else 0,
            **by_name(values),
        )

    def _sets_rate(self) -> bool:
        return (self.order_rate, self.cancel_reserve, self.rate_window_ms) != (None, None, None)

    def _rate(self, now: LimitsView) -> tuple[int, int, int]:
        """Return the rate, its reserve and its window, which the engine only sets together."""
        if self.order_rate == 0:
            return 0, 0, 0
        rate = self.order_rate or now.order_rate
        if not rate:
            raise wrong(
                "--cancel-reserve and --rate-window-ms require --order-rate",
                "there is no rate limit yet",
                "order_rate",
            )
        if rate > ORDER_RATE_MAX:
            why = f"it must be at most {ORDER_RATE_MAX:,}"
            raise wrong("invalid --order-rate", why, "order_rate")
        reserve = now.cancel_reserve if self.cancel_reserve is None else self.cancel_reserve
        if reserve >= rate:
            raise wrong(
                "--cancel-reserve must be below --order-rate",
                f"the reserve would be {reserve}, and the rate {rate}; an omitted value is kept",
                "cancel_reserve",
            )
        _check_window(self.rate_window_ms, "rate_window_ms")
        window_ns = (self.rate_window_ms or 0) * NS_PER_MS or now.rate_window_ns
        return rate, reserve, window_ns or _RATE_WINDOW_MS * NS_PER_MS

    def _day_command(self, account_id: int) -> ac.SetDayLimits:
        """Return the command for the daily limits.

        It is checked here, because the operation must not apply its other limits and then fail.
        """
        defaults = sum(DAY_FIELDS.get(name, 0) for name in self._names_to_follow())
        values = stored_values(self, table.IN_DAY, _daily_money)
        command = ac.SetDayLimits(
            *UNSIGNED, account_id, mask_of(values), defaults, **by_name(values)
        )
        if command.defaults & (command.fields if account_id else ~0):
            raise wrong(
                "--follow cannot be used here",
                "it does not apply to a limit that is also being set, or to the defaults"
                " themselves",
                "follow",
            )
        return command

    def _names_to_follow(self) -> list[str]:
        typed = [name.strip().replace("_", "-") for name in self.follow.split(",")]
        names = [_OTHER_SPELLINGS.get(name, name) for name in typed if name]
        known = [*FIELDS, *DAY_FIELDS]
        for name in names:
            if name not in known:
                why = f"the limits are {', '.join(known)}"
                raise wrong(f"{name!r} is not a valid limit", why, "follow")
        return list(dict.fromkeys(names))


def _present_limits(facts: Facts, scope: RiskScope, name: str) -> dict[int, LimitsView | None]:
    """Return the limits to change by ID. Those of an account are read only if they are needed."""
    directory, is_account = facts.directory, scope is RiskScope.ACCOUNT
    if name == DEFAULT:
        return {0: directory.account_defaults if is_account else directory.session_defaults}
    if not is_account:
        return {one.session_id: one.limits for one in facts.names.sessions(name)}
    read = (one.limits for one in facts.views(views.AccountView))
    return {facts.names.account(name).account_id: next(read, None)}


def _notes_on_defaults(facts: Facts, risk: ac.SetRisk, daily: ac.SetDayLimits) -> list[str]:
    accounts, is_account = facts.views(views.AccountView), risk.scope == RiskScope.ACCOUNT
    limits = [one.limits for one in (accounts if is_account else facts.directory.sessions)]
    follows = {
        name: [not (one and one.own & bit) for one in limits]
        for name, bit in FIELDS.items()
        if risk.fields & bit
    }
    follows |= {
        name: [not one.day_limits.own & bit for one in accounts]
        for name, bit in DAY_FIELDS.items()
        if daily.fields & bit
    }
    if is_account:
        notes = reach_notes("--account", "accounts", follows)
        return notes + _notes_on_officers(facts, risk, daily)
    notes = reach_notes("--user", "sessions", follows)
    if any(one.name.strip(BLANKS) == DEFAULT.upper() for one in facts.directory.users):
        notes.append(f"to select the user named {DEFAULT.upper()} instead, write capital letters")
    return notes


def _notes_on_officers(facts: Facts, risk: ac.SetRisk, daily: ac.SetDayLimits) -> list[str]:
    accounts = facts.views(views.AccountView)
    count = sum(
        1
        for one in accounts
        if one.day_limits.by_officer & daily.fields
        or (one.limits and one.limits.by_officer & risk.fields)
    )
    if not count:
        return []
    effect = "the tighter value applies"
    if facts.directory.rule_version < RULES_OF_GUARANTEES:
        effect = f"before rule version {RULES_OF_GUARANTEES}, the default replaces that limit"
    return [f"a risk officer has set a limit for {count} of {len(accounts)} accounts; {effect}"]


def _check_window(milliseconds: int | None, field: str) -> None:
    if (milliseconds or 0) * NS_PER_MS > LIMIT_WINDOW_MAX_NS:
        raise wrong(f"invalid --{field.replace('_', '-')}", "it must be at most one hour", field)


def _require_rules(
    facts: Facts, rows: Iterable[Limit], command: ac.SetRisk | ac.SetDayLimits
) -> None:
    named = command.fields | command.defaults
    since = max((row.since for row in rows if row.bit & named), default=RULES_OLDEST)
    if since > RULES_OLDEST:
        facts.names.require_rules(since)


def _daily_money(text: str, field: str) -> int:
    with usable("invalid daily limit", field):
        return to_money(text, "--" + field.replace("_", "-"))


def account_read(names: Names, account_id: int) -> Read:
    """Return the request for an account's state, which is no older than the directory."""
    return Read(link.GetAccount(account_id, names.directory.applied_index), views.AccountView)


def trip_line(account: views.AccountView) -> str:
    """Describe the account's trip with its figures. The text is empty if there is no trip."""
    trip = trip_of(account)
    return "" if trip is None else f"tripped to close-only by a daily limit: {trip.figures}"


def unit_notes(limits: Iterable[int | None], directory: views.Directory) -> tuple[str, ...]:
    """Explain what the given quantity limits allow where quantities are not plain shares."""
    given, notes = dict.fromkeys(limit for limit in limits if limit), []
    for symbols, one in unusual_groups(directory.instruments).items() if given else ():
        rules = ["each instrument's smallest unit"] if one.quantity_scale else []
        if one.new_shares != one.old_shares:
            rules.append("shares as they were before all splits")
        allowed = ", ".join(f"{limit:,} allows {allowed_text(limit, one)}" for limit in given)
        notes.append(f"quantity limits count {', and '.join(rules)}: {allowed} {symbols}")
    return tuple(notes)
