"""The parts of the reports' queries that give an order or a name as it was at an earlier time.

Used by `reports.py` and `tickets.py`. A report shows the state at the end of its last day, and an
event has the IDs and parties that its order had at that moment. The order's row is `o` throughout.
"""
# ruff: noqa: S608 - No query contains a value.

from typing import Final

_NEXT_CHANGE: Final = """(
  SELECT min(changed_day) FROM former_order_rows
  WHERE first_seq = j.value AND changed_day > :last_day
)"""
# SQLite evaluates this condition once. It is usually false, and then saves two searches per order.
_MAY_HAVE_CHANGED: Final = """EXISTS (
  SELECT 1 FROM former_order_rows
  WHERE first_seq BETWEEN json_extract(:keys, '$[0]') AND json_extract(:keys, '$[#-1]')
)"""
# The rows that the orders `:keys` had at the end of the day `:last_day`. The keys must ascend.
ORDER_ROWS: Final = f"""(
  SELECT p.* FROM json_each(:keys) AS j
    CROSS JOIN former_order_rows AS p ON p.first_seq = j.value AND p.changed_day = {_NEXT_CHANGE}
  WHERE {_MAY_HAVE_CHANGED}
  UNION ALL SELECT p.*, NULL FROM json_each(:keys) AS j
    CROSS JOIN order_rows AS p ON p.first_seq = j.value
  WHERE NOT {_MAY_HAVE_CHANGED} OR {_NEXT_CHANGE} IS NULL
)"""
# The first event of the entry with the order's last event up to `:last_seq`. A row of ORDER_ROWS
# can have a later last event if that has only restated the order for a new day.
LAST_ENTRY: Final = """iif(o.last_seq <= :last_seq, o.last_seq - o.last_place, coalesce((
  SELECT event_seq - place FROM event_rows
  WHERE first_seq = o.first_seq AND event_seq <= :last_seq AND what <> 'CANCEL_REJECTED'
  ORDER BY event_seq DESC LIMIT 1
), o.first_seq - o.place))"""
PARTICIPANT: Final = """(
  SELECT name FROM admin_name_rows WHERE field = 'participant_id' AND id = a.participant_id
)"""
CAPACITY: Final = "coalesce((SELECT capacity FROM party_rows WHERE kind = o.kind), '')"
PARTIES: Final = "coalesce((SELECT parties FROM party_rows WHERE kind = o.kind), '')"
_FORMER: Final = """coalesce((
  SELECT {column} FROM {table} WHERE first_seq = {order}.first_seq AND event_seq > {seq}
  ORDER BY event_seq LIMIT 1
), {present})"""


def id_at(column: str, seq: str, order: str = "o") -> str:
    """The `order_id` or `client_order_id` of an order after the event `seq`."""
    present = f"{order}.{column}"
    return _FORMER.format(
        column=column, table="former_id_rows", order=order, seq=seq, present=present
    )


def session_at(seq: str) -> str:
    return _FORMER.format(
        column="session_id", table="former_party_rows", order="o", seq=seq, present="o.session_id"
    )


def parties_at(seq: str) -> str:
    return _FORMER.format(
        column="parties", table="former_party_rows", order="o", seq=seq, present=PARTIES
    )


def isin_on(day: str) -> str:
    """The ISIN of the instrument `i` at the end of a day, which is given by its number."""
    return f"""iif(i.instrument_id IS NULL, NULL, coalesce((
      SELECT isin FROM isins WHERE instrument_id = i.instrument_id AND isins.day <= {day}
      ORDER BY isins.day DESC LIMIT 1
    ), ''))"""
