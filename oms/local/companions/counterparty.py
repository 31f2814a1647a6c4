"""The process that applies the standing rules of a test venue's counterparty.

The venue starts it if its configuration has `[[counterparty]]` tables. It keeps no state of its
own, so it can be killed at any moment. It waits through an election, and logs why a step waits.
"""

import sys
import time
from pathlib import Path
from typing import Final

from oms.config import load
from oms.config.standing_rules import StandingRules
from oms.datadir.processes import COUNTERPARTY
from oms.errors import QuorateError
from oms.local.testvenue.counterparty_host import actions_on
from oms.local.venue import LocalVenue
from oms.testvenue.counterparty.rules import RuleRunner
from oms.venue.metrics.companion import Companion, become
from oms.venue.metrics.counted_log import CountedLog

POLL_S: Final = 0.01
RETRY_S: Final = 0.2


def apply_rules(settings: Path, log: CountedLog) -> None:
    companion = Companion(settings.parent, COUNTERPARTY, log)
    rules = load(settings, StandingRules).counterparty

    def report(order_id: int, error: QuorateError) -> None:
        log.warning("step_rejected", order_id=order_id, reason=f"{error.what}: {error.why}")

    venue = LocalVenue.open(settings.parent)
    runner = RuleRunner(actions_on(venue), rules, report)
    log.info("started", rules=len(rules))
    last_failure = ""
    while True:
        companion.turned()
        try:
            due_ns = runner.run()
        except QuorateError as error:
            if error.why != last_failure:
                log.warning("venue_unavailable", reason=f"{error.what}: {error.why}")
            last_failure = error.why
            time.sleep(RETRY_S)
            venue.reopen()  # A node may have been replaced.
            continue
        last_failure = ""
        wait_s = POLL_S if due_ns is None else (due_ns - time.monotonic_ns()) / 1e9
        time.sleep(max(0.0, min(wait_s, POLL_S)))


if __name__ == "__main__":
    sys.exit(become(COUNTERPARTY, apply_rules))
