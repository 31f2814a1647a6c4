"""The reporting database: `oms report orders`, `fills`, `statement` and `check`."""

from collections import Counter
from contextlib import closing
from fractions import Fraction

from oms.messages.enums import TimeInForce
from oms.venue.history import checks
from oms.venue.history.reading import reports
from oms.venue.history.store import Store
from oms.venue.history.writing.following import open_projector
from tests.readers.truth import agree
from tests.scenarios import world

NAME = "reports"
ALL_DAYS = reports.Selection(0, 99_999_999)
ENTRIES_PER_COMMIT = 17  # The projector continues from its stored rows after each commit.
FIELDS = {
    "price": "price", "leaves_qty": "open", "stop_price": "stop_price", "display_qty": "shown",
}  # fmt: skip


def write(stage, path):
    """Start a projector, which adds the log's new entries to the tables at `path`."""
    with closing(Store(path)) as store:
        projector = open_projector(store, "1", stage.entries)
        for log_index, entry in stage.entries(projector.engine.applied_index + 1):
            projector.apply(log_index, entry)
            if log_index % ENTRIES_PER_COMMIT == 0:
                projector.commit()
        projector.commit(is_whole=True)


def check(stage, truth, path):
    """Write the log to the tables at `path`, and compare the reports with the engine."""
    write(stage, path)
    with closing(Store(path)) as store:
        for name in checks.CHECKS:
            agree("oms report check", name, checks.faults(store.db, name, 3), [])
        agree("oms report check", checks.AS_WRITTEN, checks.damaged(store.db), [])
        _check_orders(store.db, truth)
        _check_links(store.db, truth)
        _check_positions(store.db, truth)


def rows_of(db, report, selection=ALL_DAYS):
    return [
        dict(zip(report.columns, row, strict=True)) for row in reports.rows(db, report, selection)
    ]


def _amount(e4):
    return Fraction(e4 or 0, world.SCALE)


def _check_orders(db, truth):
    live, kept = {}, Counter()
    for fill in rows_of(db, reports.FILLS):
        life = truth.lives[fill["order_id"]]
        shown = _amount(fill["price"]), _amount(fill["quantity"])
        agree(NAME, "a fill", shown, life.fills[fill["match_id"]], f"match {fill['match_id']}")
        kept[life] += 0 if fill["busted"] else fill["quantity"]
    for row in rows_of(db, reports.ORDERS):
        if row["status"] == "REJECTED":
            continue
        number, filled = row["order_id"], row["filled"] - row["busted"]
        agree(NAME, "the sum of an order's fills", kept[truth.lives[number]], filled)
        truth.check_average(NAME, number, filled, _amount(row["average_price"]))
        if row["status"] not in {"NEW", "PARTIALLY_FILLED"}:
            continue
        fields = live[number] = {name: _amount(row[column]) for name, column in FIELDS.items()}
        fields |= {name: row[name] for name in ("symbol", "side", "ord_type", "link_role")}
        fields["link_id"] = row["link_id"] or 0
        fields |= {"cum_qty": _amount(filled), "ord_status": row["status"]}
        fields["time_in_force"] = TimeInForce[row["time_in_force"]]
        fields["stop_trigger"] = row["stop_trigger"]
        if "TRAILING" in row["ord_type"]:  # Its stop price moves without an event.
            agree(NAME, "the stop price of an open trailing stop", row["stop_price"], None)
            agree(NAME, "whether it has an entry stop price", bool(row["entry_stop_price"]), True)
            del fields["stop_price"]
    truth.check_live_orders(NAME, live)


def _check_links(db, truth):
    """The history of any order of a link has all of its orders."""
    for life in dict.fromkeys(truth.lives.values()):
        if life.link.bits:
            rows = rows_of(db, reports.TICKET, ALL_DAYS._replace(order_id=life.last.order_id))
            shown = [(row["order_id"], row["link_id"]) for row in rows if row["what"] == "ACCEPTED"]
            link_id = life.link.link_id
            expected = [(link_id + place, link_id) for place in range(life.link.size)]
            agree(NAME, "the orders of a link", shown, expected, f"link {link_id}")


def _check_positions(db, truth):
    for account_id, view in truth.accounts.items():
        rows = rows_of(db, reports.STATEMENT, ALL_DAYS._replace(account_id=account_id))
        shown = {
            row["symbol"]: (_amount(row["position"]), row["cost"], row["realised"])
            for row in rows
            if row["what"] == "POSITION"
        }
        for one in view.positions:
            symbol = truth.instruments[one.instrument_id].symbol
            expected = truth.positions[account_id, one.instrument_id], one.cost, one.realised
            agree(NAME, "a position", shown.get(symbol), expected, f"account {account_id}")
        cash = next(row["balance"] for row in rows if row["what"] == "CLOSING")
        agree(NAME, "cash", cash, view.cash, f"account {account_id}")
