"""Tracks who receives each account's fees: the engine can only be asked after a whole entry."""

from typing import Final

from oms._core.engine import Engine
from oms.messages.directory_parts import SETTINGS, counts_of
from oms.messages.record_fields import CommandText

SET_FEES: Final = "SET_FEES"


class FeeAccounts:
    """The present receiver of each account's fees."""

    def __init__(self, engine: Engine) -> None:
        directory = engine.directory_part(SETTINGS)
        self._payees = {view.schedule_id: view.fee_account_id for view in directory.fees}
        self._schedules: dict[int, int] = {}  # by account
        for account_id in range(1, counts_of(directory).accounts + 1) if self._payees else ():
            view = engine.account(account_id, ())
            if view is not None:
                self._schedules[account_id] = view.fee_schedule

    def of(self, account_id: int) -> int:
        """The receiver of this account's fees; 0: its orders pay none."""
        return self._payees.get(self._schedules.get(account_id, 0), 0)

    def change(self, applied: CommandText) -> None:
        """Apply a SET_FEES command: it sets a schedule's receiver, or an account's schedule."""
        schedule_id, account_id, payee = (
            int(applied.fields.get(name, 0))
            for name in ("schedule_id", "account_id", "fee_account_id")
        )
        if account_id:
            self._schedules[account_id] = schedule_id
        else:
            self._payees[schedule_id] = payee
