"""The compiled part of a node: the base classes of oms/venue/node, the poller and the steady loop.

Each included file has one job. README.md explains the design, and node.pyi is the interface.
"""

include "node_packing.pxi"
include "node_sequencer.pxi"
include "node_ingress.pxi"
include "node_held_events.pxi"
include "node_topic_watch.pxi"
include "node_feed.pxi"
include "node_egress.pxi"
include "node_checksums.pxi"
include "node_tally.pxi"
include "node_replica.pxi"
include "node_poller.pxi"
include "node_steady_loop.pxi"
