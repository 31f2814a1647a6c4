"""Writes what libraries log by Python's `logging` to the gateway's own log.

Called by the gateways of the API.
"""

import logging

from oms.runtime.process_log import Log


class LibraryLog(logging.Handler):
    """Takes warnings and errors."""

    def __init__(self, log: Log, event: str) -> None:
        super().__init__(logging.WARNING)
        self._log = log
        self._event = event

    def emit(self, record: logging.LogRecord) -> None:
        trace = "" if record.exc_info is None else logging.Formatter().format(record)
        write = self._log.warning if record.levelno < logging.ERROR else self._log.error
        write(self._event, text=record.getMessage(), trace=trace)
