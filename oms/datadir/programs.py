"""The module of every program that a venue starts.

Every place that starts a program takes its module from this table. The linter reads the table from
this file's text, so the table contains only literals. No program may be part of the command line.
The unit of an exporter runs the operator's command `oms report export`, which no venue starts.
"""

from typing import Final

PROGRAMS: Final = {
    "node": "oms.venue.node.main",
    # The gateways, by their protocols in `gateway_kinds.py`.
    "binary": "oms.gateways.binary.main",
    "fix": "oms.gateways.fix.main",
    "http": "oms.gateways.http.main",
    "grpc": "oms.gateways.grpc.main",
    "itch": "oms.gateways.itch.main",
    "fix-md": "oms.gateways.fix_md.main",
    # The companions and the control process, by their names in `processes.py`.
    "timetable": "oms.venue.timetable.main",
    "history": "oms.local.companions.report_keeper",
    "robots": "oms.local.companions.robots",
    "counterparty": "oms.local.companions.counterparty",
    "control": "oms.local.companions.control",
    # The children of a gateway and of a node.
    "gateway-history": "oms.local.companions.gateway_history",
    "archive-fetch": "oms.local.backup.fetching",
    # The programs that start or remove other processes.
    "service": "oms.service.main",  # Installed systemd units contain this name.
    "launcher": "oms.datadir.launcher",
    "guardian": "oms.datadir.guardian",
}
