"""The compiled part of every gateway: the base classes of oms/venue/link, gateways/tcp and OUCH.

Each included file has one job. README.md explains the design, and link.pyi is the interface.
"""

include "link_sockets.pxi"
include "link_events.pxi"
include "link_window.pxi"
include "link_output.pxi"
include "link_commands.pxi"
include "link_connection.pxi"
include "link_path_counts.pxi"
include "link_ouch.pxi"
