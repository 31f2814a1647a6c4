"""A resize on several hosts: interrupted at every step, with absent hosts, and canceled."""

import itertools
import shutil
from contextlib import closing

import pytest

from oms.datadir.cluster_file import read_cluster
from oms.datadir.folder import load_gateway, open_folder
from oms.venue.replication.vote_file import VoteFile, read_vote
from tests.hosts.loopback_site import Site
from tests.hosts.resizing import CLEANUP, add_host
from tests.life.clients import write_config
from tests.unit.local.resize import stopped_venues as venues
from tests.unit.local.resize.stopped_venues import log_of, majorities, owner_of, rejection

SHRINK = "cluster", "resize", 1, "--remove=n2", "--remove=n3"


def make_site(tmp_path, ends):
    site = Site(tmp_path / "hosts", ["g1"], node_count=len(ends))
    config = write_config(tmp_path / "venue.toml")
    without_users = config.read_text().partition("[[users]]")[0]  # Hashing passwords is slow.
    config.write_text(f"users = []\n{without_users}")
    site.create(config)
    for name, end in zip(site.nodes, ends, strict=True):
        node = site.directory(name) / name
        venues.write_log(node, end)
        with closing(VoteFile(node / "journal/vote", owner_of(node)["cluster_id"])) as vote:
            vote.admit()
    return site


def run_on(site, output, *names):
    """Run only the printed commands that concern the hosts of these processes."""
    hosts = [f"root@{site.hosts[name]}{end}" for name in names for end in ": "]
    for line in output.splitlines():
        if any(host in line for host in hosts):
            site.run_printed(line)


def printed_commands(site, words):
    """Yield each command of the procedure as a function."""
    yield lambda: site.operate(*words)
    for _ in range(2):
        for line in site.operate(*words).partition(CLEANUP)[0].splitlines():
            yield lambda line=line: site.run_printed(line)


def check_resized(site, names, log):
    assert majorities(site.root) == [names]
    cluster = read_cluster(site.operator)
    assert load_gateway(open_folder(site.directory("g1")), "g1").nodes == cluster.addresses
    for name in names:
        node = site.directory(name) / name
        assert read_cluster(node.parent) == cluster
        assert log_of(node) == log
        vote = read_vote(node / "journal/vote", owner_of(node)["cluster_id"])
        assert (vote.term, vote.is_joining) == (venues.TERM + 1, False)


@pytest.mark.parametrize("old_count", [3, pytest.param(1, marks=pytest.mark.slow)])
def test_every_command_can_be_repeated_after_every_step(tmp_path, old_count):
    site = make_site(tmp_path, [7] * old_count)
    log, words, names = log_of(site.directory("n1") / "n1"), SHRINK, ["n1"]
    if old_count == 1:
        names += ["n2", "n3"]
        words = "cluster", "resize", 3, add_host(site, "n2"), add_host(site, "n3")
    saved, interruptions = tmp_path / "saved", 0
    for command in printed_commands(site, words):
        shutil.copytree(site.root, saved)
        for number in itertools.count():
            with venues.interrupted_at(number):
                command()
                break
            interruptions += 1
            assert len(majorities(site.root)) <= 1
            command()
            repeated = {path.relative_to(site.root) for path in venues.contents(site.root)}
            shutil.rmtree(site.root)
            shutil.copytree(saved, site.root)
        if number:
            assert repeated == {path.relative_to(site.root) for path in venues.contents(site.root)}
        assert len(majorities(site.root)) <= 1
        shutil.rmtree(saved)
    assert interruptions > 30
    check_resized(site, names, log)


def test_one_old_host_may_be_absent_but_not_two(tmp_path):
    site = make_site(tmp_path, [7] * 3)
    log, first = log_of(site.directory("n1") / "n1"), site.operate(*SHRINK)
    run_on(site, first, "n1")
    assert "needs reports from n2, n3" in site.operate(*SHRINK)
    assert majorities(site.root) == [["n1", "n2", "n3"]]
    run_on(site, first, "n2")
    second = site.operate(*SHRINK)
    run_on(site, second, "n1", "g1")
    check_resized(site, ["n1"], log)
    assert "cannot be canceled" in rejection(
        site.root, "cluster", "resize", "--cancel", "--cluster", site.operator
    )
    assert "is incomplete" in rejection(site.root, "node", "format", "--data", site.directory("n2"))
    run_on(site, second, "n2", "n3")
    assert len(list(site.root.rglob("node.toml"))) == 1
    added = add_host(site, "n4"), "--node=n3=127.0.0.001"
    assert "never be used again" in rejection(
        site.root, "cluster", "resize", 3, *added, "--cluster", site.operator
    )


def test_a_rejected_resize_is_canceled_and_its_files_have_no_later_effect(tmp_path):
    site = make_site(tmp_path, [6, 7, 7])
    log = log_of(site.directory("n2") / "n2")
    run_on(site, site.operate(*SHRINK), *site.nodes)
    outdated = (site.operator / "resize.json").read_bytes()
    assert "--cancel`, and then remove n1 and n3" in rejection(
        site.root, *SHRINK, "--cluster", site.operator
    )
    run_on(site, site.operate("cluster", "resize", "--cancel"), "n1", "n2")
    (site.directory("n1") / "resize.json").write_bytes(outdated)
    site.on_host("n1", "cluster", "resize")
    assert majorities(site.root) == [["n1", "n2", "n3"]]
    first = site.operate("cluster", "resize", 1, "--remove=n1", "--remove=n3")
    assert "needs reports from n1, n2, n3" in site.operate("cluster", "resize")
    site.run_printed(first)  # The host of n3 is still sealed for the canceled resize.
    site.run_printed(site.operate("cluster", "resize"))
    check_resized(site, ["n2"], log)
