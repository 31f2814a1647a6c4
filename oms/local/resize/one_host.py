"""Resizes a stopped venue on one host, whose directory both decides and carries out the resize.

A rejected request changes nothing. An interrupted resize can be repeated, and it can be canceled
until it has begun to move or change a node's files.
"""

import os
import shutil

import msgspec

from oms.datadir.cluster_file import PORTS_OF_NODE, HostedNode
from oms.datadir.folder import HOST
from oms.datadir.ports import free_ports
from oms.datadir.venue_ports import venue_ports
from oms.local.resize import plan
from oms.local.resize.decision import check_keys_settled, decided
from oms.local.resize.directory import Directory
from oms.local.resize.files import NEW_NODES, Progress
from oms.local.resize.plan import Resize, rejected
from oms.local.resize.request import Request, check_continues, check_request, unused_names
from oms.runtime.atomic_files import sync_folder


def resize_one_host(directory: Directory, request: Request) -> Resize | None:
    """Return None if the venue already has the requested nodes. Raises: OSError, SettingsError."""
    if request.added:
        raise rejected("--node applies only to a venue on several hosts", "omit --node")
    with directory.locked():
        if request.cancels:
            return _cancel(directory)
        if directory.progress is not None:
            resize = directory.progress.resize
            check_continues(request, resize)
        elif (planned := _planned(directory, request)) is not None:
            resize = planned
            directory.begin(resize)
        else:
            return None
        if resize.decision is None:
            resize = decided(directory.folder, resize, directory.seal_and_report(resize))
        assert resize.decision is not None
        directory.carry_out(resize, resize.decision)
        _remove_new_nodes(directory)
        directory.end()
    return resize


def _planned(directory: Directory, request: Request) -> Resize | None:
    venue = directory.folder.venue
    old = [node.node_id for node in venue.nodes]
    change = check_request(request, old, venue.retired)
    if change == 0:
        return None
    check_keys_settled(directory.folder)
    if (directory.path / NEW_NODES).exists():
        raise rejected(f"{directory.path / NEW_NODES} already exists", "move it elsewhere")
    used = [*old, *venue.retired, *(path.name for path in directory.path.iterdir())]
    names = unused_names(max(change, 0), used)
    ports = free_ports(len(names), besides=venue_ports(venue), in_a_row=PORTS_OF_NODE)
    resize = Resize(
        resize_id=os.urandom(8).hex(),
        cluster_id=venue.cluster_id,
        old=old,
        added=[HostedNode(name, HOST, port) for name, port in zip(names, ports, strict=True)],
        removed=list(dict.fromkeys(request.removed)) or old[len(old) + change :],
    )
    reports = directory.reports(resize)
    if not request.removed:
        removed = next(plan.safe_removals(resize, reports), resize.removed)
        resize = msgspec.structs.replace(resize, removed=removed)
    plan.choose_source(resize, reports)
    return resize


def _cancel(directory: Directory) -> Resize:
    progress = directory.progress
    if progress is None:
        raise rejected("no resize is in progress", "omit --cancel")
    if _has_changed_nodes(progress):
        raise rejected(
            "the resize has begun to change the nodes, and can no longer be canceled",
            "finish it with `oms cluster resize`, and then resize the cluster again",
        )
    directory.withdraw_decision()
    _remove_new_nodes(directory)
    directory.undo()
    directory.end()
    return msgspec.structs.replace(progress.resize, is_canceled=True)


def _has_changed_nodes(progress: Progress) -> bool:
    """The step after the last finished one counts too, because it may have begun."""
    resize, decision = progress.resize, progress.resize.decision
    if decision is None:
        return False
    steps = plan.steps(resize, progress.here, decision.source.node_id, is_one_host=True)
    harmless = (plan.Action.SEAL, plan.Action.COPY)
    return any(step.action not in harmless for step in steps[: progress.steps_done + 1])


def _remove_new_nodes(directory: Directory) -> None:
    if (directory.path / NEW_NODES).exists():
        shutil.rmtree(directory.path / NEW_NODES)
        sync_folder(directory.path)
