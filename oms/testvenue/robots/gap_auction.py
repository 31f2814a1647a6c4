"""Starts the auction in which a gap of a price path fills the orders that it passes.

Called by `path_server.py` and `oms/lab/paths.py`, which have an administrator's session. The
auction ends by itself with the next log entry, so a failure of the traders cannot leave it open.
"""

from typing import Final

from oms.admin.instruments import UNSIGNED
from oms.admin.session import AdminSession
from oms.messages.admin_commands import SetPhase
from oms.messages.enums import Phase
from oms.messages.views import Directory
from oms.testvenue.price_paths.prices import PriceRules

_DURATION_NS: Final = 1


def open_auction(session: AdminSession, directory: Directory, symbol: str) -> None:
    """Start the auction. Raises: PathRejected unless the instrument trades, and as `execute`.

    The command has the rank of a schedule, so it ends no halt that the directory lacks.
    """
    rules = PriceRules(directory, symbol)
    rules.check_open()
    number = rules.view.instrument_id
    session.execute(
        SetPhase(*UNSIGNED, number, Phase.OPENING_AUCTION, _DURATION_NS, is_scheduled=1)
    )
