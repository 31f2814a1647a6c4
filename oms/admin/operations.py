"""The tables of all operations and queries, by name."""

from typing import Final

from oms.admin.defined import controls, money, trading, users
from oms.admin.operation import Operation, Query, Result

_OPERATIONS: Final[tuple[type[Operation[Result]], ...]] = (
    money.Deposit, money.DepositShares, money.Transfer, money.Bust,
    trading.SetPhase, trading.StartDay, trading.EndDay, trading.Split, trading.SetBands,
    trading.Cancel, trading.CancelOrder,
    controls.Kill, controls.Unkill, controls.Restrict, controls.SetSelfTrade,
    users.AddUser, users.Grant, users.ShareClientOrderIds,
)  # fmt: skip
_QUERIES: Final[tuple[type[Query[object]], ...]] = ()

OPERATIONS: Final = {kind.about.name: kind for kind in _OPERATIONS}
QUERIES: Final = {kind.about.name: kind for kind in _QUERIES}
