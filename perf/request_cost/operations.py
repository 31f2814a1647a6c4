"""Every administrative operation, as the owner in Python and as an administrator by REST."""

import string
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Final

from oms.admin.importing.running import run_import
from oms.gateways.http.admin.operation_routes import OFFERED, PREFIX
from oms.local.venue_host import VenueHost
from perf.request_cost.case import Case, Request
from perf.request_cost.venue import (
    ADMINISTRATOR,
    FEE_ACCOUNT,
    PASSWORD,
    POSITIONS,
    SYMBOL,
    TICK_TABLE,
    TRADER,
    SizedVenue,
    held,
    trader,
    unheld,
)

NUMBERS_MAX: Final = 20  # The venue has spare traders and instruments for this many requests.
Values = dict[str, object]
_OTHER: Final = trader(1)
_HALTED: Final = held(17)
_DAY: Final = ("end-day", "start-day")  # Neither can be repeated without the other.
# A new currency gives every account a balance, which `history` stores.
_OF_ALL: Final = frozenset({_DAY, ("set-capacity",), ("add-currency",)})


def _spare(number: int) -> str:
    return trader(50 + number)


def _halted(venue: SizedVenue, symbol: str) -> str:
    venue.admin.set_phase(symbol, "HALTED")
    return symbol


def _last_credential(venue: SizedVenue, user: str) -> int:
    return venue.admin.credentials(user).credentials[-1].number


# Each function gets a venue and a new number, and returns the operation's fields. The order
# matters: some operations undo the one before, and those that enlarge the venue come last.
FIELDS: Final[dict[str, Callable[[SizedVenue, int], Values]]] = {
    "deposit": lambda _, __: {"account": TRADER, "amount": "1"},
    "deposit-shares": lambda _, __: {"account": TRADER, "symbol": SYMBOL, "quantity": "1"},
    "transfer": lambda _, __: {"source": TRADER, "target": _OTHER, "amount": "1"},
    "bust": lambda venue, _: {"match_id": venue.trade()},
    "cancel-order": lambda venue, _: {"order_id": venue.enter(TRADER, SYMBOL, "BUY", "9.00")},
    "cancel": lambda _, n: {"user": _spare(n)},
    "set-password": lambda _, n: {"user": _spare(n), "password": PASSWORD},
    "add-public-key": lambda _, n: {"user": _spare(n), "public": f"{n + 1:064x}"},
    "revoke-credential": lambda venue, n: {
        "user": _spare(n), "number": _last_credential(venue, _spare(n)),
    },
    "add-api-key": lambda _, n: {"user": _spare(n)},
    "revoke-api-key": lambda venue, n: {"key_id": venue.admin.add_api_key(_spare(n)).key_id},
    "grant": lambda _, n: {"user": _spare(n), "account": _OTHER, "rights": "read"},
    "share-client-order-ids": lambda _, n: {"user": _spare(n), "other": _spare(n)},
    "add-session": lambda _, n: {"user": _spare(n), "name": f"EXTRA{n}"},
    "set-session": lambda _, n: {"session": trader(20 + n), "time_digits": 6},
    "disable-user": lambda _, n: {"user": _spare(n)},
    "enable-user": lambda _, n: {"user": _spare(n)},
    "set-currency-rate": lambda _, n: {"code": "EUR", "rate": f"1.{n + 10}"},
    "set-fees": lambda _, n: {"schedule": 1, "to": FEE_ACCOUNT, "taker": str(n + 1)},
    "assign-fees": lambda _, n: {"account": _spare(n), "schedule": 1},
    "set-limits": lambda _, n: {"account": TRADER, "max_order_qty": 1_000 + n},
    "set-risk": lambda _, n: {"account": TRADER, "order_rate": 1_000 + n},
    "kill": lambda _, n: {"scope": "user", "name": _spare(n)},
    "unkill": lambda _, n: {"scope": "user", "name": _spare(n)},
    "restrict": lambda _, n: {"symbol": held(n), "account": TRADER, "no_short": True},
    "set-self-trade": lambda _, n: {"account": _spare(n), "mode": "newest"},
    "set-phase": lambda _, n: {"symbol": unheld(n), "phase": "HALTED"},
    "set-instrument": lambda _, n: {"symbol": unheld(n), "price_collar_bps": 1_000},
    "set-last-price": lambda _, n: {"symbol": unheld(n), "price": "11.00"},
    "set-tick-table": lambda _, n: {"name": f"TABLE{n}", "rows": ["0:0.01", "100:0.05"]},
    "assign-tick-table": lambda _, n: {"symbol": unheld(n), "name": TICK_TABLE},
    "set-tick-size": lambda _, n: {"symbol": unheld(n), "tick_size": "0.05"},
    "set-bands": lambda _, n: {"symbol": unheld(n), "static": 1_000},
    "set-decimals": lambda venue, n: {"symbol": _halted(venue, unheld(n)), "decimals": 1},
    "dividend": lambda venue, n: {
        "symbol": _halted(venue, _HALTED), "amount": "0.01", "key": 1 + n,
    },
    "split": lambda venue, n: {
        "symbol": _halted(venue, _HALTED), "ratio": "1:2" if n % 2 else "2:1",
    },
    "delist": lambda venue, n: {
        "symbol": _halted(venue, held(20 + n)), "price": "10.00", "key": 1 + NUMBERS_MAX + n,
    },
    "set-capacity": lambda _, n: {"orders": 20_000 + n},
    "add-currency": lambda _, n: {"code": f"QQ{string.ascii_uppercase[n]}", "rate": "1"},
    "add-participant": lambda _, n: {"name": f"FIRM{n}"},
    "add-account": lambda _, n: {"account": f"A{n}", "participant": TRADER, "cash": "1000"},
    "add-user": lambda _, n: {"name": f"USER{n}", "accounts": [_OTHER]},
    "add-trader": lambda _, n: {"name": f"N{n}", "cash": "1000", "shares": {SYMBOL: "10"}},
    "add-instrument": lambda _, n: {"symbol": f"NEW{n}", "reference_price": "10.00"},
}  # fmt: skip


def operation_cases() -> Iterator[Case]:
    yield Case("REST POST /v1/me/password", _own_password)
    for names in (*((name,) for name in FIELDS), _DAY):
        label, concerns_all = " ".join(names), names in _OF_ALL
        case = partial(Case, concerns_all=concerns_all, awaits_balances=concerns_all)
        yield case(f"Python {label}", partial(_request, _in_python, names, 0))
        if all(name in OFFERED for name in names):
            prepare = partial(_request, _by_rest, names, NUMBERS_MAX // 2)
            yield case(f"REST {label}", prepare)


def _request(
    perform: Callable[[SizedVenue, str, Values], object],
    names: Sequence[str],
    first_number: int,
    venue: SizedVenue,
    number: int,
) -> Request:
    values = {} if names == _DAY else FIELDS[names[0]](venue, first_number + number)
    return lambda: [perform(venue, name, values) for name in names]


def _in_python(venue: SizedVenue, name: str, values: Values) -> object:
    return getattr(venue.admin, name.replace("-", "_"))(**values)


def _by_rest(venue: SizedVenue, name: str, values: Values) -> object:
    return venue.rest(ADMINISTRATOR, "POST", PREFIX + name, values)


def _own_password(venue: SizedVenue, number: int) -> Request:
    change = {"current_password": PASSWORD, "new_password": PASSWORD[::-1]}
    return partial(venue.rest, trader(80 + number), "POST", "/v1/me/password", change)


def _import(venue: SizedVenue, _: int) -> Request:
    """Double the number of traders."""
    folder = venue.local.folder.path.parent
    shares = " ".join(f"{held(number)}=10" for number in range(POSITIONS))
    rows = [f"I{number:03},1000,{shares}" for number in range(venue.size.traders)]
    (folder / "traders.csv").write_text("\n".join(["name,cash,shares", *rows]))
    return partial(
        run_import, VenueHost(venue.local), folder / "traders.csv",
        passwords=folder / "passwords.csv", is_dry_run=False, report=lambda _: None,
    )  # fmt: skip


LONE_DEPOSIT: Final = Case(
    "Python deposit, with postponed work",
    partial(_request, _in_python, ("deposit",), 0),
    awaits_balances=True,
)
IMPORT: Final = Case("shell trader import", _import, concerns_all=True)
