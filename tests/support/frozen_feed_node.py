"""The node of `oms chaos` with a planted bug: it never sends its subscribers away."""

import runpy

from oms.venue.node.serving.feed_watch import FeedWatch

if __name__ == "__main__":
    FeedWatch.refusal = lambda *_, **__: ""
    runpy.run_module("oms.check.chaos.fault_node", run_name="__main__")
