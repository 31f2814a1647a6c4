"""A venue's log, made by hand: members enter orders, an administrator opens and closes days.

Used by the tests of reports. NRTH, STH and EAST have 1,000,000.00 and 10,000 of each share and pay
fees to FEE; each command is an entry of its own.
"""

import sqlite3
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

from oms.admin.genesis import build_genesis
from oms.config import AccountConfig, FeesConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import OUCH_POLICY, OrdType, Phase, Side, TimeInForce
from oms.messages.packing import pack_batch
from oms.wire.ouch_messages import PRICE_MARKET
from tests.support.password_hashes import reused_hashes

MEMBERS: Final = ("NRTH", "STH", "EAST")
# What users ask by SQL; how these are stored is the tables' own affair.
TABLES: Final = (
    "progress", "instruments", "accounts", "sessions", "currencies", "orders", "order_events",
    "executions", "trades", "cash_moves", "share_moves", "balances", "positions", "issued", "admin",
    "logins", "phases", "process_log", "movements", "holdings", "bars",
)  # fmt: skip
_NEVER: Final = (1 << 63) - 1
BUY, SELL = Side.BUY, Side.SELL


def told(db: sqlite3.Connection) -> dict[str, list[tuple[object, ...]]]:
    """All fields of these records."""
    return {name: sorted(db.execute(f"SELECT * FROM {name}"), key=repr) for name in TABLES}


def ns(text: str) -> int:
    """The time in nanoseconds; UTC, to the second."""
    return int(datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp()) * 1_000_000_000


class DaysByHand:
    """See the module's header."""

    def __init__(
        self, begin: str, *, maker: str = "0", taker: str = "0", cluster_id: int = 1
    ) -> None:
        config = VenueConfig(
            instruments=[
                InstrumentConfig(symbol=symbol, reference_price="10.00", market_collar_bps=5_000)
                for symbol in ("ALDER", "MAR1")
            ],
            participants=["NORTH"],
            accounts=[
                *(
                    AccountConfig(
                        firm=firm, participant="NORTH", cash="1000000.00", all_shares=10_000,
                        fee_schedule=1,
                    )
                    for firm in MEMBERS
                ),
                AccountConfig(firm="FEE", participant="NORTH", cash="100.00"),
            ],
            fees=[FeesConfig(to="FEE", maker=maker, taker=taker)],
            users=[
                UserConfig(name=f"U{firm}", participant="NORTH", password="UNUSED", accounts=[firm])
                for firm in MEMBERS
            ],
        )  # fmt: skip
        self.entries = build_genesis(config, cluster_id, ns(begin), hashed=reused_hashes())
        self._seqs: dict[int, int] = {}
        self._time_ns = ns(begin)
        self._ref = 0
        for session_id in range(1, len(MEMBERS) + 2):
            self.say(c.Login(session_id, 1, session_id))

    def at(self, when: str) -> None:
        """Set the time of the next entries, each a nanosecond after the one before."""
        self._time_ns = ns(when)

    def say(self, command: c.Command) -> None:
        """Append an entry with this command."""
        self._time_ns += 1
        self.entries.append(pack_batch(self._time_ns, [command]))

    def _sign(self, session_id: int) -> tuple[int, int, int, int]:
        self._seqs[session_id] = self._seqs.get(session_id, 0) + 1
        return session_id, 1, self._seqs[session_id], _NEVER

    def order(
        self, firm: str, side: Side, qty: int, price: str, *, name: str = "",
        instrument_id: int = 1, time_in_force: TimeInForce = TimeInForce.DAY, **terms: int,
    ) -> int:  # fmt: skip
        """Enter a limit order, or a market order without a price; returns its user_ref_num."""
        self._ref += 1
        account_id = MEMBERS.index(firm) + 1
        self.say(
            c.NewOrder(
                *self._sign(account_id + 1), OUCH_POLICY, self._ref, account_id, instrument_id,
                side, OrdType.LIMIT if price else OrdType.MARKET, time_in_force, qty,
                round(float(price) * 10_000) if price else PRICE_MARKET,
                name.encode(), b"", ord("Y"), ord("A"), ord("N"), ord("N"), **terms,
            )
        )  # fmt: skip
        return self._ref

    def replace(self, firm: str, ref: int, qty: int, price: str) -> int:
        """Replace an order; returns its new user_ref_num."""
        self._ref += 1
        self.say(
            c.ReplaceOrder(
                *self._sign(MEMBERS.index(firm) + 2), OUCH_POLICY, ref, self._ref, TimeInForce.DAY,
                qty, round(float(price) * 10_000), b"", ord("Y"), ord("N"),
            )
        )  # fmt: skip
        return self._ref

    def cancel(self, firm: str, ref: int, qty: int = 0) -> None:
        """Cancel an order, or reduce it to the total `qty`."""
        self.say(c.CancelOrder(*self._sign(MEMBERS.index(firm) + 2), OUCH_POLICY, ref, qty))

    def end_day(self) -> None:
        """End the day; DAY orders expire."""
        self.say(ac.EndDay(*self._sign(1)))
        self.entries.append(pack_batch(self._time_ns + 1, []))
        self._time_ns += 2

    def start_day(self, trading_date: int, midnight: str) -> None:
        """Start a day; ALDER trades continuously at once."""
        self.say(ac.StartDay(*self._sign(1), trading_date, ns(midnight)))
        self.set_phase(Phase.CONTINUOUS)

    def set_phase(self, phase: Phase) -> None:
        """Set ALDER's phase."""
        self.say(ac.SetPhase(*self._sign(1), 1, phase))

    def deposit_shares(self, account_id: int, quantity: int) -> None:
        """Deposit shares of ALDER."""
        self.say(ac.DepositShares(*self._sign(1), account_id, 1, quantity))

    def split(self, new: int, old: int) -> None:
        """Split ALDER, which must be halted."""
        self.say(ac.SplitShares(*self._sign(1), 1, new, old))

    def administer(self, *commands: tuple) -> None:
        """Append one entry with these commands, each given as its type and its fields."""
        self._time_ns += 1
        signed = [kind(*self._sign(1), *fields) for kind, *fields in commands]
        self.entries.append(pack_batch(self._time_ns, signed))

    def bust(self, match_id: int) -> None:
        """Bust a trade."""
        self.say(ac.BustTrade(*self._sign(1), match_id))

    def read(self, from_index: int) -> Iterator[tuple[int, bytes]]:
        """Read the entries like a venue's log."""
        yield from enumerate(self.entries[from_index - 1 :], from_index)

    def write(self, path: Path) -> Path:
        """Write the log to a file, like `oms log export --raw`."""
        path.write_bytes(b"".join(self.entries))
        return path
