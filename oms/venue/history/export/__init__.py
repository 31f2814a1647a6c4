"""Computes the reports `fills`, `trades` and `orders` from a log file, without a database.

The queries in `reports.py` define these reports. tests/properties/test_export.py compares this
package with them.

`pieces.py` replays the log. `orders.py` sums up the events of ordinary orders with numpy, and
`general.py` passes all others to the database's own code. Finished rows (`rows.py`) wait in
temporary files (`spill.py`), until `columns.py` joins, selects and converts them.
"""
