"""`oms admin`: the venue's configuration, changed by logged commands. Which file has which verb."""

import typer

from oms.cli.later import add_later

app = typer.Typer(
    help="Change and show accounts, instruments, limits, phases, the day.", no_args_is_help=True
)
add_later(
    app,
    "oms.cli.admin",
    (
        ("deposit", "money", "Deposit cash; a negative amount withdraws."),
        ("shares", "money", "Deposit shares; a negative number withdraws."),
        ("transfer", "money", "Move cash or shares from one account to another."),
        ("bust", "money", "Take a trade of the day back: money, shares and fees."),
        ("limits", "limits", "Change an account's limits; what is not named stays."),
        ("grant", "risk", "Set what a login may do with an account."),
        ("phase", "trading", "Move an instrument (or all) to another phase."),
        ("split", "trading", "Split an instrument's shares, or join them."),
        ("bands", "trading", "Set how far an instrument trades before it pauses."),
        ("cancel", "trading", "Cancel the live orders that match all options."),
        ("capacity", "venue", "Make room for more client order ids while the venue trades."),
        ("rules", "rules", "Show the venue's rule version, or raise it to the next one."),
        ("kill", "risk", "Stop new orders and replaces."),
        ("unkill", "risk", "Let new orders in again."),
        ("restrict", "risk", "Set what may not be entered in an instrument."),
        ("self-trade", "risk", "Set what happens when an owner would trade with itself."),
        ("set-risk", "limits", "Change limits of accounts and sessions."),
        ("currency", "currency", "Currencies."),
        ("ticks", "ticks", "Ticks and tick tables."),
        ("feed-key", "feed_key", "Make a login's key for the feeds."),
        ("backup-key", "backup_key", "Create a read-only key for `oms backup --follow`."),
        ("instrument", "instrument", "Instruments."),
        ("account", "account", "Accounts."),
        ("fees", "fees", "Fee schedules."),
        ("participant", "participant", "Participants."),
        ("user", "user", "Logins."),
        ("session", "session", "Sessions of logins."),
        ("day", "day", "The trading day."),
        ("timetable", "timetable", "Days and phases that change by themselves."),
        ("show", "show", "Show accounts, books, orders, limits and totals."),
        ("reset", "venue", "Bring a test venue back to its configuration."),
    ),
)
