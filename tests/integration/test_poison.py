"""An order that kills every node that applies it, on real processes, up to the way out.

Every day tests/unit/venue/node/recovery/test_poison.py has the same in one process.
"""

import re
import signal
import time

import msgspec
import pytest

from oms.cli.log import skip
from oms.config import SettingsError
from oms.messages.enums import EventKind
from oms.venue.node.recovery import poison, skip_orders
from tests.support.node_rig import TIMEOUT_S, Rig, node_venue, orders
from tests.support.process_logs import logged
from tests.support.troubles import MODULE, POISON

pytestmark = [pytest.mark.integration]
_NAMED = re.compile(r"--index (\d+) --hash ([0-9a-f]{64})")


@pytest.fixture
def venue(tmp_path):
    """A running venue whose engine has a fault."""
    with node_venue(tmp_path, node_module=MODULE) as made:
        made.start(TIMEOUT_S)
        yield made


def wait_until_two_refuse(venue):
    """Start what died until no majority can be had; returns the entry that is named.

    A third node alone never learns that the entry is committed, so it may stay up.
    """
    names = [node.node_id for node in venue.nodes]
    deadline = time.monotonic() + 3 * TIMEOUT_S
    while time.monotonic() < deadline:
        refused = [name for name in names if logged(venue, name, "cannot_start")]
        if len(refused) >= 2:
            reports = {str(logged(venue, name, "cannot_start")[-1]["reason"]) for name in refused}
            named = {match.groups() for match in map(_NAMED.search, reports) if match}
            assert len(named) == 1, reports
            [(log_index, entry_hash)] = named
            return int(log_index), entry_hash
        for name, pid in venue.pids().items():
            if pid is None and name not in refused:
                venue.start_node(name)
        time.sleep(0.05)
    raise AssertionError("the nodes did not die of it")


def test_an_entry_that_kills_all_nodes_is_reported_and_left_out_by_order(venue):
    """Two deaths each, a refusal with the way out, an order, and a venue that goes on alike."""
    with Rig(venue) as rig:
        rig.wait_ready()
        epoch = rig.log_in()
        rig.enter(orders(epoch, 1, 20))
        assert len(rig.seen(EventKind.ORDER_ACCEPTED)) == 20
        bad = msgspec.structs.replace(orders(epoch, 21, 1)[0], cl_ord_id=POISON)
        leader = rig.wait_ready()
        rig.push(leader, bad)
        assert venue.wait_gone(leader, TIMEOUT_S)
        log_index, entry_hash = wait_until_two_refuse(venue)
        venue.stop()
        with pytest.raises(SettingsError, match="majority of the nodes does not have that entry"):
            skip.skip(venue.folder.path, log_index - 1, entry_hash, "")
        skip.skip(venue.folder.path, log_index, entry_hash, "it kills the engine")
        third = venue.nodes[2].node_id
        order_file = venue.folder.node_settings(third).parent / skip_orders.FILE_NAME
        kept = order_file.read_bytes()
        order_file.unlink()
        order_file.with_name(poison.FILE_NAME).unlink()  # its deaths are forgotten, too

        for node in venue.nodes[:2]:
            venue.start_node(node.node_id)
        rig.wait_ready()
        epoch = rig.log_in()
        later = [
            msgspec.structs.replace(item, user_ref_num=100 + item.user_ref_num)
            for item in orders(epoch, 1, 10)
        ]
        rig.enter(later)
        assert len(rig.seen(EventKind.ORDER_ACCEPTED)) >= 30
        for name in [node.node_id for node in venue.nodes[:2]]:
            rig.wait(lambda: logged(venue, name, "entry_skipped"), "it is left out")  # noqa: B023
            [line] = logged(venue, name, "entry_skipped")
            assert (line["log_index"], line["hash"]) == (log_index, entry_hash)
            assert line["reason"] == "it kills the engine"

        # A node without the order and without the fault applies the entry: another replica.
        venue.node_module = ""
        venue.start_node(third)
        rig.wait(
            lambda: third in rig.roles and rig.roles[third].role == "fenced", "it fences itself"
        )
        assert [rig.roles[node.node_id].skip_orders for node in venue.nodes] == [1, 1, 0]

        # Killed, not stopped: a state that is not the cluster's must not become a snapshot.
        venue.kill(third, signal.SIGKILL)
        assert venue.wait_gone(third, TIMEOUT_S)
        order_file.write_bytes(kept)
        venue.start_node(third)
        digests = {status.digest for status in venue.wait_equal(TIMEOUT_S)}
        assert len(digests) == 1
