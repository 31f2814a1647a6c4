"""Hints for commands that a newcomer expects, but that have another name or do not exist.

A hint never runs the command that it suggests, because a guess must not change a venue. A test
parses each suggested command.
"""

from typing import Final

_START: Final = "To start a venue, run `oms up --data DIR`. It creates the venue if necessary."
_TRADE: Final = (
    "The command line does not enter orders. Use the web console (docs/console.md) or the Python"
    " client (docs/client.md)."
)
_HALT: Final = "To halt an instrument, run `oms admin phase SYMBOL HALTED`."
_RESUME: Final = "To resume trading in an instrument, run `oms admin phase SYMBOL CONTINUOUS`."
_CONSOLE: Final = "`oms up --data DIR` prints the address of the web console (docs/console.md)."
_ACCOUNT: Final = "To show an account's cash and positions, run `oms admin show account ACCOUNT`."
_ORDERS: Final = "To list a user's open orders, run `oms admin show orders USER`."
_DIRECTORY: Final = "To list instruments, accounts and users, run `oms admin show directory`."
_BOT: Final = "To run a bot, use `oms run-bot --as USER -- COMMAND` (docs/bots.md)."
_MANUAL: Final = "The manual begins at docs/index.md."

# Each key has the words that follow `oms`, up to the first one that is not a command.
HINTS: Final = {
    "start": _START,
    "init": _START,
    "run": f"{_START} {_BOT}",
    "serve": _START,
    "stop": "To stop a venue, run `oms down --data DIR`.",
    "restart": "To restart a venue while it trades, run `oms cluster restart`.",
    "restore": ("To restore a backup, run `oms up --from BACKUP --data DIR` (docs/backup.md)."),
    "health": "To check a venue's health, run `oms cluster health`.",
    "order": _TRADE,
    "buy": _TRADE,
    "sell": _TRADE,
    "trade": _TRADE,
    "orders": _ORDERS,
    "cancel": "To cancel orders as an administrator, see `oms admin cancel --help`.",
    "balance": _ACCOUNT,
    "positions": _ACCOUNT,
    "halt": _HALT,
    "resume": _RESUME,
    "console": _CONSOLE,
    "backtest": "A backtest is a Python program (docs/backtesting.md). To send recorded orders to a"
    " venue instead, run `oms replay FILE`.",
    "bot": _BOT,
    "alpaca": _BOT,
    "binance": _BOT,
    "keys": "To create an API key for a bot, run `oms admin user api-key add USER`.",
    "docs": _MANUAL,
    "manual": _MANUAL,
    "admin halt": _HALT,
    "admin resume": _RESUME,
    "admin unhalt": _RESUME,
    "admin withdraw": "To withdraw cash, deposit a negative amount, as in"
    " `oms admin deposit ACCOUNT -100`.",
    "admin list": _DIRECTORY,
    "admin account list": _DIRECTORY,
    "admin instrument list": _DIRECTORY,
    "admin trader list": _DIRECTORY,
    "admin user list": _DIRECTORY,
    "admin account show": _ACCOUNT,
    "admin show positions": _ACCOUNT,
}
