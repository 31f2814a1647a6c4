"""`oms admin`: the venue's configuration, changed by logged commands. Which file has which verb."""

import typer

from oms.cli.later import add_later

app = typer.Typer(
    help="Manage accounts, users, instruments, limits and trading days.", no_args_is_help=True
)
add_later(
    app,
    "oms.cli.admin",
    (
        ("deposit", "money", "Deposit cash into an account, or withdraw cash."),
        ("shares", "money", "Deposit shares into an account, or withdraw shares."),
        ("transfer", "money", "Transfer cash or shares from one account to another."),
        ("bust", "money", "Bust a trade of the current trading day."),
        ("limits", "limits", "Set an account's order size and position limits."),
        ("grant", "risk", "Set a user's permissions on an account."),
        ("phase", "trading", "Set the trading phase of one instrument or of all."),
        ("split", "trading", "Apply a stock split or reverse split to an instrument."),
        ("bands", "trading", "Set the price bands that trigger a volatility auction."),
        ("cancel", "trading", "Cancel all open orders that match the given options."),
        ("capacity", "venue", "Increase the capacity for client order IDs."),
        ("rules", "rules", "Show the venue's rule version, or raise it to the next one."),
        ("kill", "risk", "Turn on a kill switch, which rejects new orders."),
        ("unkill", "risk", "Turn off a kill switch."),
        ("restrict", "risk", "Restrict the orders that an instrument accepts."),
        ("self-trade", "risk", "Set an account's self-trade prevention mode."),
        ("set-risk", "limits", "Set rate limits, daily limits and other risk limits."),
        ("currency", "currency", "Add currencies and set their exchange rates."),
        ("ticks", "ticks", "Set tick sizes and tick tables."),
        ("feed-key", "feed_key", "Create a user's key for the ZeroMQ feeds."),
        ("backup-key", "backup_key", "Create a read-only key for `oms backup --follow`."),
        ("instrument", "instrument", "Add or change instruments."),
        ("account", "account", "Add accounts."),
        ("fees", "fees", "Define fee schedules and assign them to accounts."),
        ("participant", "participant", "Add participants (member firms)."),
        ("user", "user", "Add users and manage their passwords and keys."),
        ("session", "session", "Add or change a user's FIX and OUCH sessions."),
        ("day", "day", "Start or end the trading day."),
        ("timetable", "timetable", "Set, show, suspend or resume the trading schedule."),
        ("show", "show", "Show accounts, books, orders, limits and totals."),
        ("reset", "venue", "Reset a test venue to its initial configuration."),
    ),
)
