"""The venue's directory as tables, without salts and hashes, for `oms admin show directory`."""

from collections.abc import Mapping

from rich.table import Table

from oms.admin.defined.sessions import VERSIONS
from oms.cli.tables import table
from oms.messages import views
from oms.messages.decimals import currency_rate_text, price_text, quantity_text, to_text
from oms.messages.enums import Entitlement, Phase, Protocol, SessionOption, SessionSetting

_BLANKS = "\0 "


def directory_tables(found: views.Directory, members: Mapping[int, str]) -> list[Table]:
    """The tables to print; most are left out if empty. `members`: participants by number."""
    firms = {item.account_id: item.firm.strip(_BLANKS) for item in found.accounts}
    optional = (*_sessions(found), _fees(found, firms), _currencies(found), _ticks(found))
    return [
        _instruments(found),
        _accounts(found, members),
        _users(found, firms),
        *(made for made in optional if made.row_count),
    ]


def currency_names(found: views.Directory) -> dict[int, str]:
    return {item.currency_id: item.code for item in found.currencies}


def _instruments(found: views.Directory) -> Table:
    state = "open" if found.is_day_open else "closed"
    has_isins = any(item.isin for item in found.instruments)
    made = table(
        f"day {found.trading_date}, {state}; log index {found.applied_index}",
        (
            "instrument", "phase", "last", "reference", "tick", "lot", "collar", "market collar",
            "in", *(["ISIN"] if has_isins else []),
        ),
    )  # fmt: skip
    codes = currency_names(found)
    tables = {view.table_id: view.name.strip(_BLANKS) for view in found.tick_tables}
    for item in found.instruments:
        made.add_row(
            item.symbol.strip(_BLANKS),
            Phase(item.phase).name + (" (delisted)" if item.is_delisted else ""),
            price_text(item.last_price, item.quantity_scale),
            price_text(item.reference_price, item.quantity_scale),
            tables.get(item.tick_table) or price_text(item.tick_size, item.quantity_scale),
            quantity_text(item.lot_size, item.quantity_scale),
            _collar_text(item.price_collar_bps, item.price_collar_ticks),
            _collar_text(item.market_collar_bps, item.market_collar_ticks),
            codes[item.currency_id],
            *([item.isin] if has_isins else []),
        )
    return made


def _collar_text(bps: int, ticks: int) -> str:
    return f"{ticks:,} ticks" if ticks else f"{bps} bps"


def _accounts(found: views.Directory, members: Mapping[int, str]) -> Table:
    called = ("called",) if any(item.name for item in found.accounts) else ()
    made = table("", ("account", "number", "participant", *called))
    for one in found.accounts:
        made.add_row(
            one.firm.strip(_BLANKS),
            str(one.account_id),
            members.get(one.participant_id, str(one.participant_id)),
            *(one.name.strip(_BLANKS) for _ in called),
        )
    without = members.keys() - {item.participant_id for item in found.accounts}
    for number in sorted(without):
        made.add_row("-", "-", members[number])
    return made


def _users(found: views.Directory, firms: Mapping[int, str]) -> Table:
    made = table("", ("user", "session", "protocol", "logged in", "stream", "rights"))
    for user in found.users:
        rights = ", ".join(
            f"{firms.get(number, 'venue')}: {_rights(bits)}"
            for number, bits in sorted(user.entitlements.items())
        )
        name = user.name.strip(_BLANKS) + (" (disabled)" if user.is_disabled else "")
        own = [item for item in found.sessions if item.user_id == user.user_id]
        for held in own:
            made.add_row(
                name,
                str(held.session_id),
                Protocol(held.protocol).name,
                _logged_in(held),
                str(held.out_seq),
                rights,
            )
        if not own:
            made.add_row(name, "-", "-", "-", "-", rights)
    return made


def _logged_in(session: views.SessionView) -> str:
    """Users of REST and the console hold tokens, which the venue does not track."""
    if session.is_logged_in:
        return "yes"
    is_gateway = session.options & SessionOption.ASKS_FOR_OTHERS
    return "unknown" if session.protocol == Protocol.HTTP and not is_gateway else "no"


def _rights(bits: int) -> str:
    return "+".join(right.name.lower() for right in Entitlement if bits & right and right.name)


def _sessions(found: views.Directory) -> list[Table]:
    """Tables of sessions with a name or settings, and of logins with another one's order ids."""
    users = {user.user_id: user.name.strip(_BLANKS) for user in found.users}
    firms = {item.account_id: item.name or item.firm for item in found.accounts}
    made = table("", ("session", "of", "called", "account", "settings"), left=5)
    for one in found.sessions:
        said = [
            *(["cancel-on-disconnect"] if one.options & SessionOption.CANCEL_ON_DISCONNECT else []),
            *(["reads-copies"] if one.options & SessionOption.READS_COPIES else []),
            *([f"time-digits {one.time_digits}"] if one.time_digits else []),
            *(f"version {said}" for said, code in VERSIONS.items() if code and code == one.version),
            *(
                str(bit.name).lower().replace("_", "-")
                for bit in SessionSetting
                if one.settings & bit
            ),
        ]
        name = one.name.strip(_BLANKS)
        if name or said:
            account = firms.get(one.default_account_id, "-").strip(_BLANKS)
            row = (str(one.session_id), users[one.user_id], name or "-", account, ", ".join(said))
            made.add_row(*row)
    shared = table("", ("user", "client order ids of"), left=2)
    for user in found.users:
        if user.names_of:
            shared.add_row(users[user.user_id], users[user.names_of])
    return [made, shared]


def _fees(found: views.Directory, firms: Mapping[int, str]) -> Table:
    made = table("", ("fee schedule", "maker", "taker", "paid to"))
    for schedule in found.fees:
        rates = (schedule.maker_rate, schedule.taker_rate)
        shown = (f"{to_text(rate * 10, 1)} bps" for rate in rates)
        made.add_row(str(schedule.schedule_id), *shown, firms[schedule.fee_account_id])
    return made


def _currencies(found: views.Directory) -> Table:
    made = table("", ("currency", "number", "rate"))
    for money in found.currencies if any(one.code for one in found.currencies) else ():
        made.add_row(money.code or "-", str(money.currency_id), currency_rate_text(money.rate))
    return made


def _ticks(found: views.Directory) -> Table:
    made = table("", ("tick table", "number", "from price: tick"))
    for view in found.tick_tables:
        rows = zip(view.prices, view.ticks, strict=True)
        shown = ", ".join(f"{to_text(price)}: {to_text(tick)}" for price, tick in rows)
        made.add_row(view.name.strip(_BLANKS), str(view.table_id), shown)
    return made
