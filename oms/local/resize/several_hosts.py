"""Resizes a stopped venue on several hosts, as a two-phase commit through copied files.

The operator's directory records a resize. Each host seals its node and writes a report. The
operator's directory then decides or cancels, once and for all, and each host follows that outcome.
A host never unseals a node by itself, because the other hosts may already have the new list.
"""

import os

import msgspec

from oms.datadir.cluster_file import NODE_PORT, ClusterFile, HostedNode, read_cluster
from oms.datadir.folder import DataFolder
from oms.errors import CommandRejected
from oms.local.resize import files, plan
from oms.local.resize.decision import check_keys_settled, decided
from oms.local.resize.directory import Directory, publish_keys
from oms.local.resize.plan import Report, Resize, rejected
from oms.local.resize.request import Request, check_continues, check_request
from oms.local.site import check_places
from oms.runtime.atomic_files import write_whole


def coordinate(folder: DataFolder, request: Request) -> Resize | None:
    """Advance the resize in the operator's directory, as far as the reports allow.

    Returns None if the venue already has the requested nodes. Raises: OSError, SettingsError.
    """
    resizes = files.read_resizes(folder)
    last = resizes[-1] if resizes else None
    if last is not None and last.is_open:
        check_continues(request, last)
        outcome = _outcome(folder, last, cancels=request.cancels)
        files.write_json(folder.path / files.RESIZES_FILE, [*resizes[:-1], outcome])
        _publish(folder, outcome)
        return outcome
    if last is not None:
        _publish(folder, last)
        if last.is_canceled and request.node_count is None:
            return last
    if request.cancels:
        raise rejected(
            "no resize is waiting for a decision, and a decided resize cannot be canceled",
            "finish the resize on every host, and then resize the cluster again",
        )
    cluster = read_cluster(folder.path)
    current = last if last and last.decision and last.new == _names(cluster) else None
    if current is not None and request.node_count is None:
        return current
    resize = _planned(folder, cluster, request)
    if resize is None:
        return current
    files.write_json(folder.path / files.RESIZES_FILE, [*resizes, resize])
    return resize


def received_reports(folder: DataFolder, resize: Resize) -> list[Report]:
    """Read the reports in the operator's directory, except those of earlier resizes."""
    found = (files.read_json(folder.path / files.report_file(one), Report) for one in resize.old)
    current = {one.node_id: one for one in found if one and one.resize_id == resize.resize_id}
    return list(current.values())


def _planned(folder: DataFolder, cluster: ClusterFile, request: Request) -> Resize | None:
    change = check_request(request, _names(cluster), cluster.retired)
    if change == 0:
        return None
    if not request.added and not request.removed:
        option = "--node NAME=HOST for each new node" if change > 0 else "--remove NAME for each"
        raise rejected("on several hosts, the nodes must be named", f"specify {option}")
    check_keys_settled(folder)
    added = [HostedNode(one.name, one.host, one.port or NODE_PORT) for one in request.added]
    check_places(
        [*cluster.nodes, *added],
        cluster.gateways,
        what="the cluster was not resized",
        new=[node.node_id for node in added],
    )
    hosts = [node.host for node in (*cluster.nodes, *added)]
    for node in added:
        if hosts.count(node.host) > 1:
            raise rejected(
                f"{node.node_id} would share {node.host} with another node",
                "give each new node a host that has no other node",
            )
    return Resize(
        resize_id=os.urandom(8).hex(),
        cluster_id=cluster.cluster_id,
        old=_names(cluster),
        added=added,
        removed=list(dict.fromkeys(request.removed)),
        hosts={node.node_id: node.host for node in cluster.nodes},
    )


def _outcome(folder: DataFolder, resize: Resize, *, cancels: bool) -> Resize:
    if cancels:
        return msgspec.structs.replace(resize, is_canceled=True)
    cancel = "cancel this resize with `oms cluster resize --cancel`"
    if _names(read_cluster(folder.path)) != resize.old:
        raise rejected("a node has been replaced since the resize began", cancel)
    reports = received_reports(folder, resize)
    if plan.awaited(resize, reports):
        return resize
    files.check_stopped(folder)
    try:
        return decided(folder, resize, reports)
    except CommandRejected as error:
        raise rejected(error.why, f"{cancel}, and then {error.do}") from error


def _publish(folder: DataFolder, resize: Resize) -> None:
    """Update the operator's files. Names are never reused, so this happens only once."""
    if resize.decision is not None and _names(read_cluster(folder.path)) == resize.old:
        publish_keys(folder, resize, resize.decision)


def _names(cluster: ClusterFile) -> list[str]:
    return [node.node_id for node in cluster.nodes]


def follow(directory: Directory) -> Resize:
    """Do what `resize.json` requires of this host. Raises: OSError, SettingsError."""
    resizes = files.read_resizes(directory.folder)
    if not resizes:
        raise rejected(
            f"{directory.path} belongs to one of several hosts, and has no {files.RESIZES_FILE}",
            "begin with `oms cluster resize` in the operator's directory",
        )
    last = resizes[-1]
    if (progress := directory.progress) is not None:
        begun = progress.resize
        if begun.decision is None:
            begun = next((one for one in resizes if one.resize_id == begun.resize_id), begun)
        if begun.is_open and begun != last:
            raise rejected(
                f"{files.RESIZES_FILE} lacks the outcome of the resize that this host has begun",
                "copy the file from the operator's directory again",
            )
        _advance(directory, begun)
    if directory.progress is None and last.resize_id not in _finished(directory):
        _advance(directory, last)
    return last


def _advance(directory: Directory, resize: Resize) -> None:
    if resize.is_canceled and directory.progress is None:
        _note_finished(directory, resize)
        return
    with directory.locked():
        if directory.progress is None:
            _check_before_sealing(directory, resize)
            directory.begin(resize)
        if resize.is_open:
            for report in directory.seal_and_report(resize):
                files.write_json(directory.path / files.report_file(report.node_id), report)
            return
        if resize.decision is None:
            directory.undo()
        else:
            directory.carry_out(resize, resize.decision)
        for name in resize.old:
            (directory.path / files.report_file(name)).unlink(missing_ok=True)
        _note_finished(directory, resize)
        directory.end()


def _check_before_sealing(directory: Directory, resize: Resize) -> None:
    if resize.is_open:
        if not directory.reports(resize):
            raise rejected(
                f"{directory.path} has no node, and the resize has not been decided",
                "run only the commands that `oms cluster resize` prints for this host",
            )
        return
    for name in directory.present():
        if name in resize.staying:
            raise rejected(
                f"the directory of {name} is not the one that reported for this resize",
                f"do not start {name}; replace it with `oms cluster replace`",
            )


def _finished(directory: Directory) -> list[str]:
    path = directory.path / files.FINISHED_FILE
    return path.read_text("utf-8").split() if path.exists() else []


def _note_finished(directory: Directory, resize: Resize) -> None:
    finished = dict.fromkeys([*_finished(directory), resize.resize_id])
    write_whole(directory.path / files.FINISHED_FILE, "".join(f"{one}\n" for one in finished))
