"""Parses an operator's lines into commands (language.txt has them all).

Called by the language for every line that is not about an order.
"""

from decimal import Decimal

import msgspec

from oms.bounds import PER_SHARE_SCALE
from oms.messages import admin_commands as ac
from oms.messages.enums import (
    CredentialKind,
    DayLimit,
    DaySetting,
    Entitlement,
    KillScope,
    Phase,
    Protocol,
    Restriction,
    RiskField,
    RiskScope,
)
from oms.messages.limits.table import APPENDED
from tests.scenarios import world
from tests.scenarios.words import SELF_TRADES, Signature, asked_side

_RISK_WORDS: dict[str, tuple[RiskField, tuple[str, ...]]] = {
    "max_qty": (RiskField.MAX_ORDER_QTY, ("max_order_qty",)),
    "max_value": (RiskField.MAX_ORDER_VALUE, ("max_order_value",)),
    "long": (RiskField.LONG_LIMIT, ("long_limit",)),
    "short": (RiskField.SHORT_LIMIT, ("short_limit",)),
    "rate": (RiskField.ORDER_RATE, ("order_rate", "cancel_reserve", "rate_window_ns")),
    "duplicates": (RiskField.DUPLICATES, ("duplicate_window_ns",)),
    "orders": (RiskField.OPEN_ORDERS, ("max_open_orders",)),
    "exposure": (RiskField.EXPOSURE, ("max_exposure",)),
    "short_collateral": (RiskField.SHORT_COLLATERAL, ("short_collateral",)),
    "short_sale": (RiskField.SHORT_SALE, ("short_sale",)),
    **{row.key: (RiskField(row.bit), (row.name,)) for row in APPENDED},
}


def parse_admin(words: list[str], sign: Signature, options: dict[str, str]) -> ac.AdminCommand:
    """Parse a line's words. Raises: ValueError, KeyError."""
    return (
        _of_account(words, sign, options)
        or _of_instrument(words, sign, options)
        or _of_venue(words, sign, options)
    )


def _of_account(
    words: list[str], sign: Signature, options: dict[str, str]
) -> ac.AdminCommand | None:
    """Commands about accounts, users and their rights."""
    match words:
        case ["deposit", name, "cash", amount]:
            return ac.DepositCash(
                *sign, world.account_id(name), world.units(amount), int(options.pop("key", "0")),
                _currency(options),
            )  # fmt: skip
        case ["deposit", name, symbol, qty]:
            return ac.DepositShares(
                *sign, world.account_id(name), world.instrument_id(symbol), int(qty),
                int(options.pop("key", "0")), world.units(options.pop("cost", "0")),
            )  # fmt: skip
        case ["transfer", name, to, what, amount]:
            is_cash = what == "cash"
            return ac.Transfer(
                *sign, world.account_id(name), world.account_id(to),
                0 if is_cash else world.instrument_id(what),
                world.units(amount) if is_cash else int(amount), int(options.pop("key", "0")),
                _currency(options),
            )  # fmt: skip
        case ["limits", name]:
            a = msgspec.convert(_take_all(options), world.AccountSetup, strict=False)
            account_id = world.account_id(name)
            return ac.SetLimits(
                *sign, account_id, a.max_qty, world.units(a.max_value), a.long, a.short
            )
        case ["fees", schedule]:
            account = world.account_id(options.pop("to", "0"))
            maker, taker = (int(options.pop(name, "0")) for name in ("maker", "taker"))
            return ac.SetFees(*sign, int(schedule), 0, maker, taker, account)
        case ["fees", schedule, "for", name]:
            return ac.SetFees(*sign, int(schedule), world.account_id(name))
        case ["has", name, "use", "the", "names", "of", other]:
            user_id = world.session_id(name)
            names_of = int(other) if other.isdigit() else world.session_id(other)
            return ac.SetUser(*sign, user_id, names_of)
        case ["disables" | "enables" as what, "user", name]:
            return ac.SetUserStatus(*sign, world.session_id(name), int(what == "disables"))
        case ["gives", name, "credential", place, kind]:
            return ac.SetCredential(
                *sign, world.session_id(name), int(place),
                int(kind) if kind.isdigit() else CredentialKind[kind],
                options.pop("salt", "").encode(), options.pop("verifier", "").encode(),
            )  # fmt: skip
        case ["sets", "session", name]:
            return ac.SetSession(*sign, _session(name), *_of_session(options))
        case ["opens", "session", number, "for", name]:
            protocol = Protocol[options.pop("protocol", "FIX")]
            account, option_bits, *others = _of_session(options)
            return ac.OpenSession(
                *sign, int(number), world.session_id(name), account, protocol, option_bits,
                *others,
            )  # fmt: skip
        case ["raises", "capacities"]:
            return ac.SetCapacity(
                *sign, **{key: int(size) for key, size in _take_all(options).items()}
            )
        case ["makes", "room", "for", number, "ids"]:
            return ac.SetCapacity(*sign, int(number))
        case ["adds", "account", number, firm]:
            name = options.pop("name", "").encode()
            return ac.AddAccount(*sign, int(number), 1, firm.encode(), 0, 0, 0, 0, name)
        case ["grants", name, "for", account, *bits]:
            granted = sum(Entitlement[bit] for bit in bits)
            account_id = 0 if account == "venue" else world.account_id(account)
            return ac.Grant(*sign, world.session_id(name), account_id, granted)
        case ["day", "limits", name]:
            return _day_limits(sign, options, name)
        case ["risk", *named]:
            return _risk(sign, options, named)
        case ["self-trade", name]:
            mode = SELF_TRADES[options.pop("self", "")]
            group = int(options.pop("group", "0"))
            return ac.SetSelfTrade(*sign, world.account_id(name), group, mode)
        case _:
            return None


def _session(name: str) -> int:
    return int(name) if name.isdigit() else world.session_id(name)


def _of_session(options: dict[str, str]) -> tuple[int, int, int, int, int, bytes]:
    """`account=alice options=2 version=44 time_digits=3 settings=1 name=DESK`."""
    account = world.account_id(options.pop("account", "0"))
    numbers = (int(options.pop(n, "0")) for n in ("options", "version", "time_digits", "settings"))
    return account, *numbers, options.pop("name", "").encode()  # type: ignore[return-value]


def _of_instrument(
    words: list[str], sign: Signature, options: dict[str, str]
) -> ac.AdminCommand | None:
    """Commands about instruments, their phases and trades."""
    match words:
        case ["instrument", symbol]:
            i = msgspec.convert(_take_all(options), world.InstrumentSetup, strict=False)
            return ac.SetInstrument(
                *sign, world.instrument_id(symbol), i.lot, world.units(i.tick),
                world.units(i.reference), i.collar, i.market_collar, world.currency_id(i.currency),
                i.collar_ticks, i.market_collar_ticks,
            )  # fmt: skip
        case ["adds", "instrument", number, symbol]:
            i = msgspec.convert(_take_all(options), world.InstrumentSetup, strict=False)
            return ac.AddInstrument(
                *sign, int(number), symbol.encode(), i.lot, world.units(i.tick),
                world.units(i.reference), i.collar, i.market_collar, Phase.CONTINUOUS,
                currency_id=world.currency_id(i.currency), price_collar_ticks=i.collar_ticks,
                market_collar_ticks=i.market_collar_ticks, price_scale=i.price_scale,
                quantity_scale=i.quantity_scale,
            )  # fmt: skip
        case ["ticks", table]:
            return ac.SetTicks(
                *sign, int(table), name=options.pop("name", f"T{table}").encode(),
                first_row=int(options.pop("first", "0")),
                rows=tuple(_tick_row(row) for row in options.pop("rows").split(",") if row),
            )  # fmt: skip
        case ["ticks", table, "for", symbol]:
            tick = world.units(options.pop("tick", "0"))
            return ac.SetTicks(*sign, int(table), world.instrument_id(symbol), tick)
        case ["scales", symbol]:
            scales = (int(options.pop(name, "0")) for name in ("price", "quantity"))
            return ac.SetScales(*sign, world.instrument_id(symbol), *scales)
        case ["bands", symbol]:
            return ac.SetBands(
                *sign,
                world.instrument_id(symbol),
                int(options.pop("static", "0")),
                int(options.pop("dynamic", "0")),
                int(options.pop("for", "0")) * world.STEP_NS,
            )
        case ["phase", symbol, phase]:
            call_ns = int(options.pop("for", "0")) * world.STEP_NS
            number, is_scheduled = world.instrument_id(symbol), int(options.pop("scheduled", "0"))
            return ac.SetPhase(*sign, number, Phase[phase], call_ns, is_scheduled)
        case ["restricts", symbol, *named]:
            return _restriction(sign, options, symbol, named)
        case _:
            return None


def _of_venue(words: list[str], sign: Signature, options: dict[str, str]) -> ac.AdminCommand:
    """All other commands."""
    match words:
        case ["adds", "currency", number, code]:
            rate = world.rate(options.pop("rate", "1"))
            return ac.AddCurrency(*sign, int(number), code.encode(), rate)
        case ["busts", match_id]:
            return ac.BustTrade(*sign, int(match_id))
        case ["mass", "cancels"]:
            of = options.pop("of", "0")
            return ac.AdminMassCancel(
                *sign,
                of_session_id=int(of) if of.isdigit() else world.session_id(of),
                of_account_id=world.account_id(options.pop("account", "0")),
                of_instrument_id=world.instrument_id(options.pop("symbol", "0")),
                side=asked_side(options),
            )
        case ["kills" | "revives" as what, scope, *named]:
            is_killed = int(options.pop("killed", str(int(what == "kills"))))
            kill_scope, scope_id = _kill_scope(scope, named)
            return ac.SetKill(*sign, kill_scope, scope_id, is_killed)
        case ["starts", "day", date]:
            return ac.StartDay(*sign, int(date), world.MIDNIGHT_NS)
        case ["rules", version]:
            return ac.SetRules(*sign, int(version))
        case ["last", "price", symbol, price]:
            return ac.SetLastPrice(*sign, world.instrument_id(symbol), world.units(price))
        case ["splits", symbol, ratio]:
            new, _, old = ratio.partition(":")
            return ac.SplitShares(*sign, world.instrument_id(symbol), int(new), int(old))
        case ["pays" | "delists" as verb, symbol, amount]:
            command = ac.PayDividend if verb == "pays" else ac.Delist
            per_share = int(Decimal(amount).scaleb(PER_SHARE_SCALE))
            key = int(options.pop("key", "0"))
            return command(*sign, world.instrument_id(symbol), per_share, key)
        case ["relists", symbol]:
            return ac.Relist(*sign, world.instrument_id(symbol))
        case ["forgets", "names", "and", "keys"]:
            return ac.ForgetNames(*sign, forgets_keys=1)
        case ["forgets", "names"]:
            return ac.ForgetNames(*sign)
        case ["forgets", "names", "and", "numbers"]:
            return ac.ForgetNames(*sign, restarts_numbers=1)
        case ["ends", "day"]:
            return ac.EndDay(*sign)
        case ["buy" | "sell", *_] if not any(word.startswith("#") for word in words):
            message = "the order's own number is missing, as #1 at the end of the line"
            raise ValueError(message)
        case _:
            message = "no such command"
            raise ValueError(message)


def _kill_scope(scope: str, named: list[str]) -> tuple[int, int]:
    if not named:
        return (KillScope[scope.upper()], 0) if scope == "venue" else (int(scope), 0)
    (name,) = named
    if name.isdigit():
        return KillScope[scope.upper()], int(name)
    ids = {
        "session": lambda: world.session_id(name),
        "account": lambda: world.account_id(name),
        "instrument": lambda: world.instrument_id(name),
    }
    return KillScope[scope.upper()], ids[scope]()


def _risk(sign: Signature, options: dict[str, str], named: list[str]) -> ac.SetRisk:
    """`risk alice orders=5 rate=10/2/1000`, `risk session alice ...`, `risk accounts ...`."""
    is_session = named[0] in {"session", "sessions"}
    scope = RiskScope.SESSION if is_session else RiskScope.ACCOUNT
    name = named[-1]
    if name in {"sessions", "accounts"}:
        scope_id = 0
    else:
        is_person = is_session and name in world.PEOPLE
        scope_id = world.session_id(name) if is_person else world.account_id(name)
    fields = 0
    values: dict[str, int] = {}
    for key, (bit, names) in _RISK_WORDS.items():
        if key in options:
            fields |= bit
            said = options.pop(key).split("/")
            values |= {
                field: world.units(text) if "." in text else int(text)
                for field, text in zip(names, said, strict=True)
            }
    for field in values:
        if field.endswith("_ns"):  # said in milliseconds
            values[field] *= world.STEP_NS
    follows = sum(_RISK_WORDS[key][0] for key in options.pop("default", "").split(",") if key)
    return ac.SetRisk(
        *sign,
        int(options.pop("scope", str(int(scope)))),
        scope_id,
        int(options.pop("fields", str(int(fields)))),
        int(options.pop("defaults", str(int(follows)))),
        int(options.pop("cancel", "0")),
        **values,
    )


def _day_limits(sign: Signature, options: dict[str, str], name: str) -> ac.SetDayLimits:
    """`day limits alice loss=100.00 value=5000.00 fills=10 default=loss`, or for `accounts`."""
    said = {limit: options.pop(limit.name.lower(), None) for limit in DayLimit}
    follows = [DayLimit[word.upper()] for word in options.pop("default", "").split(",") if word]
    from_close = options.pop("from_close", "")
    setting = DaySetting.LOSS_FROM_CLOSE if from_close else 0
    return ac.SetDayLimits(
        *sign,
        0 if name == "accounts" else world.account_id(name),
        sum(limit for limit, text in said.items() if text is not None) + setting,
        sum(follows),
        world.units(said[DayLimit.LOSS] or "0"),
        world.units(said[DayLimit.VALUE] or "0"),
        int(said[DayLimit.FILLS] or "0"),
        int(from_close or "0"),
    )


def _restriction(
    sign: Signature, options: dict[str, str], symbol: str, named: list[str]
) -> ac.SetRestriction:
    """`restricts AAPL bits=no_buy,close_only cancel=1`, `restricts AAPL alice bits=none`."""
    said = options.pop("bits")
    bits = sum(Restriction[name.upper()] for name in said.split(",") if name != "none")
    return ac.SetRestriction(
        *sign,
        world.instrument_id(symbol),
        world.account_id(named[0]) if named else 0,
        int(options.pop("odd", str(int(bits)))),
        int(options.pop("cancel", "0")),
    )


def _tick_row(said: str) -> ac.TickRow:
    """`10.00:0.05`: a tick of 0.05 from 10.00 on."""
    price, _, tick = said.partition(":")
    return ac.TickRow(world.units(price), world.units(tick))


def _currency(options: dict[str, str]) -> int:
    """`in=EUR`, or the number of a currency."""
    return world.currency_id(options.pop("in", "0"))


def _take_all(options: dict[str, str]) -> dict[str, str]:
    taken = dict(options)
    options.clear()
    return taken
