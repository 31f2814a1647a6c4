"""Small backtests with saved logs, and a way to run the commands that read them."""

from datetime import datetime

from typer.testing import CliRunner

from oms.cli.main import app
from oms.lab import Market

ETHER = "2681.62", "2681.63", "73.077"


def oms(command, *more):
    words = [*command.split(), *map(str, more)]
    result = CliRunner().invoke(app, words, catch_exceptions=False, env={"COLUMNS": "200"})
    assert result.exit_code == 0, result.output
    return result


def day_of(bid, ask, size, start="2024-05-01T10:00Z", seconds=9, **options):
    """A book with one level on each side, whose bid is removed at the end."""
    start_s = datetime.fromisoformat(start).timestamp()
    book = {
        "time": [start_s, start_s, start_s + seconds],
        "side": ["bid", "ask", "bid"],
        "price": [float(bid), float(ask), float(bid)],
        "size": [float(size), float(size), 0.0],
    }
    return Market.day(book, trades={name: [] for name in book}, **{"time_zone": "UTC"} | options)


def buy(s):
    s.step(seconds=1)
    s.buy(s.ask, 10)


def saved_backtest(folder, *book, **options):
    run = day_of(*book, **options).backtest(buy)
    run.day.save(folder / "day.log")
    return run, folder / "day.log"
