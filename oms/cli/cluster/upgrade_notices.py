"""The changes that an upgrade announces, because programs meet them without a helpful error.

`oms cluster restart` prints those of the release, and `oms admin rules` those of the rule version.
Each release replaces both lists. docs/upgrade-steps.md has the details.
"""

from typing import Final

from oms.cli.texts import say
from oms.manual import with_full_paths

_OF_RELEASE: Final = (
    "the Python client's replace keeps unnamed attributes, and a rejected one keeps the order open",
    "the legs of a bracket stay open overnight, so do not enter them again each day",
    "in Python, a fractional instrument's decimal prices and distances are per share",
    "some Python modules have moved; import from the reference, and remove pytest's -p options",
    "reports of finished days never change, list every open order, and have further columns",
    "text and the console use the venue's time zone, also for the expiry of an order",
    "an omitted restriction, band or self-trade group stays in force; lift it explicitly",
    "deposited shares cost the current price, and `timetable set` sets the due phases at once",
    "other users cannot read the venue's files; grant SQL readers a group",
    "every restore halts the market and replaces the credentials; remove --halted",
    "a restored venue requires TLS beyond loopback, unless you pass --private-network",
    "a new venue ends its days at midnight, and requires collateral for short sales",
    "a slow stream reader must resume by `seq`, and gRPC's UNAVAILABLE can hide an effect",
    "the Binance and Alpaca APIs page, frame and reject as the originals do; remove bot_safeguards",
    "a tested bot writes to a private copy of your files, unless you pass --share",
    "backtests and price paths have other fills, and backtests use the recording's own symbol",
)
_OF_RULES: Final = (
    "a halt lasts until you end it, so repeat each present halt that is to last",
    "every auction obeys the price bands, and a halted opening auction executes at CONTINUOUS",
    "a killed instrument is published as HALTED",
    "a bust is rejected if it cannot be booked exactly",
    "a new limit for a trailed stop-limit order requires a stop price",
    "a FIX resend of yesterday's request requires its original TransactTime (60)",
    "drop copies can have the fields of MiFID II, so add them to the clients' dictionaries",
    "ISINs belong to the venue; move them out of fix.toml",
)


def announce_release() -> None:
    _announce("this release", _OF_RELEASE)


def announce_rules() -> None:
    _announce("this rule version", _OF_RULES)


def _announce(subject: str, changes: tuple[str, ...]) -> None:
    say(f"check your programs for these changes of {subject}:")
    for change in changes:
        say(f"  * {change}")
    say(with_full_paths("see CHANGELOG.md and docs/upgrade-steps.md for all changes"))
