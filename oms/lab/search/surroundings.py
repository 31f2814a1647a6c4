"""The venue around a program that is searched: one instrument, the program's login, and another."""

from functools import cache
from typing import Final

from oms.config import AccountConfig, CapacityConfig, InstrumentConfig, UserConfig, VenueConfig
from oms.lab.search.day import BEGIN_PRICE
from oms.lab.venue import Venue, open_venue
from oms.messages.decimals import to_text

SYMBOL: Final = "ALDER"
USER: Final = "GUEST"
ACCOUNT_ID: Final = 1  # the program's
SESSION_ID: Final = 2
OTHER_ACCOUNT_ID: Final = 2
OTHER_SESSION_ID: Final = 3
_ROOM: Final = 16


@cache
def first_venue() -> Venue:
    """The venue at the start of every day, which is a copy of it."""
    names = (USER, "OTHERS")
    config = VenueConfig(
        instruments=[
            InstrumentConfig(
                symbol=SYMBOL, reference_price=to_text(BEGIN_PRICE), market_collar_bps=5_000
            )
        ],
        participants=list(names),
        accounts=[
            AccountConfig(firm=name[:3], participant=name, cash="10000000000", all_shares=1_000_000)
            for name in names
        ],
        users=[
            UserConfig(name=name, participant=name, password="-", accounts=[name[:3]])  # noqa: S106
            for name in names
        ],
        capacity=CapacityConfig(
            orders_max=10_000, instruments_max=_ROOM, participants_max=_ROOM, accounts_max=_ROOM,
            users_max=_ROOM, sessions_max=_ROOM, positions_max=256,
        ),
    )  # fmt: skip
    return open_venue(config)
