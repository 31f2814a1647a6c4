"""`oms report`: what happened, from tables that are made of the log. Which file has which verb."""

import typer

from oms.cli.later import add_later

app = typer.Typer(help="Report fills, orders, trades and account statements.", no_args_is_help=True)
add_later(
    app,
    "oms.cli.report",
    (
        ("fills", "reports", "List every fill (the trade blotter)."),
        ("orders", "reports", "List orders with their status, including rejected orders."),
        ("order", "reports", "Show the complete history of one order."),
        ("statement", "reports", "Show an account's opening balances, movements and closing."),
        ("trades", "reports", "List the venue's trades, each with its buyer and seller."),
        ("market", "reports", "Show each instrument's daily open, high, low, close and volume."),
        ("book", "book", "Report an instrument's spread and depth through a day."),
        ("itch", "itch", "Export a day's orders and trades as an ITCH 5.0 file."),
        ("lobster", "lobster", "Export an instrument's day as a pair of LOBSTER files."),
        ("admin", "reports", "List administrative commands with their authors and results."),
        ("processes", "reports", "List the log messages of the venue's processes, by UTC date."),
        ("export", "postgres", "Copy fills, busts and cash movements to PostgreSQL."),
        ("check", "reports", "Check that the reporting database is intact and reconciles."),
        ("rebuild", "tables", "Rebuild the reporting database from the log."),
    ),
)
