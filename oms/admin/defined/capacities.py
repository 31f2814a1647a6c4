"""The query for the usage of the engine's tables, and the operation that raises their sizes."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Final

import msgspec

from oms.admin.fields import U32_MAX, described
from oms.admin.instruments import UNSIGNED
from oms.admin.invalid import wrong
from oms.admin.names import Names
from oms.admin.operation import About, Facts, Operation, Plan, Query, Read, Result, Role, one_step
from oms.errors import CommandRejected
from oms.messages import admin_commands as ac
from oms.messages import link
from oms.messages.capacities import CAPACITIES, key_of
from oms.messages.enums import Table
from oms.messages.full_tables import CONTENTS, name_of, percent_used
from oms.messages.rule_versions import RULES_GROWTH
from oms.messages.views import TableUsage

SHORT_PAUSE_ENTRIES: Final = 100_000  # With more open orders or positions, a rebuild needs consent.
# A raise of any other table makes the engine rebuild its state.
_WITHOUT_REBUILD: Final = frozenset(
    {
        Table.STOPS, Table.TRAILING_STOPS, Table.PEGS, Table.SHOWN_PEGS, Table.CLIENT_ORDER_IDS,
        Table.TRADES, Table.CURRENCIES,
    }
)  # fmt: skip
_NOT_RAISED: Final = "no capacity was raised"
_READ: Final = "docs/configuration.md, Raising a capacity"


class TableCapacity(msgspec.Struct, frozen=True, kw_only=True):
    """The usage of one table of the engine.

    Attributes:
        table: The table's name, such as "positions".
        used: The number of entries in use. A table for each instrument or account has the number of
            the fullest one.
        capacity: The maximum number of entries.
        percent: The usage in percent, rounded down.
        ceiling: The highest capacity that the table can have.
        is_freed: Whether entries leave the table again.
        next_capacity: The capacity from the next trading day on, if it is different.
    """

    table: str
    used: int
    capacity: int
    percent: int
    ceiling: int
    is_freed: bool
    next_capacity: int | None = None


class Capacities(msgspec.Struct, frozen=True):
    """The usage of the engine's tables.

    Attributes:
        tables: A `TableCapacity` for each table.
    """

    tables: list[TableCapacity]


def capacities_of(usage: link.Usage) -> Capacities:
    return Capacities(
        [
            TableCapacity(
                table=name_of(Table(one.table)),
                used=one.used,
                capacity=one.capacity,
                percent=percent_used(one),
                ceiling=CAPACITIES[Table(one.table)].ceiling,
                is_freed=CAPACITIES[Table(one.table)].is_freed,
                next_capacity=one.next_capacity or None,
            )
            for one in usage.tables
        ]
    )


class GetCapacity(Query[Capacities], frozen=True, kw_only=True):
    """Show how full each table of the engine is."""

    about = About(name="capacity", words="capacity", group="Queries", role=Role.AUDITOR)

    def reads(self, names: Names) -> Sequence[Read]:
        return [Read(link.GetUsage(names.directory.applied_index), link.Usage)]

    def answer(self, facts: Facts) -> Capacities:
        return capacities_of(facts.views(link.Usage)[0])


def _size(table: Table, remark: str = "") -> msgspec.Meta:
    text = f"The maximum number of {CONTENTS[table]}, up to {CAPACITIES[table].ceiling:,}."
    return described(f"{text} {remark}".strip(), ge=1, le=U32_MAX)


class SetCapacity(Operation[Result], frozen=True, kw_only=True):
    """Raise the capacities of the engine's tables.

    Sessions stay connected, and orders keep their priority. Trading pauses while the nodes rebuild
    their state. All nodes must be running, and each checks first that it can allocate the memory. A
    capacity cannot be lowered again.

    Example: oms admin capacity --positions 1000000 --users 4096
    """

    about = About(
        name="set-capacity",
        words="capacity",
        group="Venue",
        role=Role.OWNER,
        local_only="It allocates memory on every node, so only the owner can use it.",
    )

    orders: Annotated[int, _size(Table.ORDERS)] | None = None
    instruments: Annotated[int, _size(Table.INSTRUMENTS)] | None = None
    participants: Annotated[int, _size(Table.PARTICIPANTS)] | None = None
    accounts: Annotated[int, _size(Table.ACCOUNTS)] | None = None
    users: Annotated[int, _size(Table.USERS)] | None = None
    sessions: Annotated[int, _size(Table.SESSIONS)] | None = None
    positions: Annotated[int, _size(Table.POSITIONS)] | None = None
    duplicates: Annotated[int, _size(Table.DUPLICATES, "The duplicate check uses them.")] | None = (
        None
    )
    stops: Annotated[int, _size(Table.STOPS)] | None = None
    trailing_stops: Annotated[int, _size(Table.TRAILING_STOPS)] | None = None
    pegs: Annotated[int, _size(Table.PEGS)] | None = None
    shown_pegs: Annotated[int, _size(Table.SHOWN_PEGS)] | None = None
    client_order_ids: (
        Annotated[int, _size(Table.CLIENT_ORDER_IDS, "One user can use half of them.")] | None
    ) = None
    payment_keys: Annotated[int, _size(Table.PAYMENT_KEYS)] | None = None
    trades: Annotated[int, _size(Table.TRADES, "It applies from the next day.")] | None = None
    currencies: Annotated[int, _size(Table.CURRENCIES)] | None = None
    now: Annotated[
        bool,
        described(
            f"Accept the pause during an open trading day with more than {SHORT_PAUSE_ENTRIES:,}"
            " open orders or positions."
        ),
    ] = False

    def reads(self, names: Names) -> Sequence[Read]:
        return GetCapacity().reads(names)

    def plan(self, facts: Facts) -> Plan[Result]:
        sizes = self._sizes()
        if not sizes:
            why = "at least one size is required, such as --positions"
            raise wrong(_NOT_RAISED, why, "positions")
        usage = {Table(one.table): one for found in facts.views(link.Usage) for one in found.tables}
        if sizes.keys() != {Table.CLIENT_ORDER_IDS}:
            _check_rule_version(facts.directory.rule_version)
        _check_sizes(sizes, usage)
        if facts.directory.is_day_open and not self.now and sizes.keys() - _WITHOUT_REBUILD:
            _check_pause(usage)
        listed = ", ".join(f"{size:,} {CONTENTS[table]}" for table, size in sizes.items())
        command = ac.SetCapacity(*UNSIGNED, **{key_of(one): size for one, size in sizes.items()})
        return one_step(f"the capacity is {listed}", command, notes=list(_notes(sizes, usage)))

    def _sizes(self) -> dict[Table, int]:
        return {table: size for table in Table if (size := getattr(self, name_of(table)))}


def _check_rule_version(version: int) -> None:
    if version < RULES_GROWTH:
        raise CommandRejected(
            what=_NOT_RAISED,
            why=f"rule version {version} can only raise --client-order-ids, and the other"
            f" capacities require version {RULES_GROWTH}",
            do=f"raise the rule version, starting with `oms admin rules {version + 1}`",
            read="docs/upgrades.md, Rule versions",
        )


def _check_sizes(sizes: Mapping[Table, int], usage: Mapping[Table, TableUsage]) -> None:
    for table, size in sizes.items():
        least, ceiling = _planned(usage[table]), CAPACITIES[table].ceiling
        if not least <= size <= ceiling:
            why = f"it must not be below the current capacity of {least:,} or above {ceiling:,}"
            raise wrong(f"cannot have {size:,} {CONTENTS[table]}", why, name_of(table))


def _check_pause(usage: Mapping[Table, TableUsage]) -> None:
    for table in (Table.ORDERS, Table.POSITIONS):
        if usage[table].used > SHORT_PAUSE_ENTRIES:
            raise CommandRejected(
                what=_NOT_RAISED,
                why=f"the venue has {usage[table].used:,} {CONTENTS[table]}, so trading would pause"
                " for about a second for each million of them",
                do="repeat the command after the end of the trading day, or add --now",
                read=_READ,
            )


def _notes(sizes: Mapping[Table, int], usage: Mapping[Table, TableUsage]) -> Iterator[str]:
    for table, size in sizes.items():
        if table is Table.TRADES and size > usage[table].capacity:
            yield f"the capacity for {CONTENTS[table]} applies from the next trading day"
        elif CAPACITIES[table].bounds_work and size > usage[table].capacity:
            yield (
                f"warning: the capacity for {CONTENTS[table]} bounds the work of one log entry, so"
                " a higher value can delay other orders"
            )


def _planned(usage: TableUsage) -> int:
    return usage.next_capacity or usage.capacity
