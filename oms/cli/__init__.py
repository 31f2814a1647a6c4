"""The `oms` command. This file runs before the slow imports, so early signals are handled here."""

import sys

from oms.runtime.first_process import exit_at_stop_signals

if sys.argv[1:3] in (["node", "run"], ["gateway", "run"]):
    exit_at_stop_signals()
