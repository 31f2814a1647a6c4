"""Carries out a resize in one data directory: that of a venue on one host, or of one of its hosts.

A node is *sealed* by renaming its `node.toml`, without which no release starts it. Each step can be
repeated, and the number of finished steps is stored after each. No log is changed or deleted.
"""

import contextlib
import errno
import os
import shutil
from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path
from typing import Final

import msgspec

from oms.config import NodeSettings, load
from oms.datadir import reserved_cores
from oms.datadir.cluster_file import read_cluster
from oms.datadir.cluster_revision import publish_cluster, write_cluster
from oms.datadir.folder import (
    RESIZING_FILE,
    VENUE_FILE,
    DataFolder,
    check_ownership,
    load_gateway,
    to_toml,
)
from oms.datadir.restored_files import RESTORED, node_in
from oms.local import restored
from oms.local.backup.node_restore import copy_node
from oms.local.process_folders import new_node_settings
from oms.local.replacement import SET_ASIDE
from oms.local.resize import plan
from oms.local.resize.files import NEW_NODES, Progress, check_stopped, read_json, write_json
from oms.local.resize.plan import Action, Decision, Report, Resize, Step, rejected
from oms.local.resize.reports import report_of
from oms.runtime.atomic_files import sync_folder, write_whole
from oms.venue.node.recovery.snapshot_shelf import NodeFolder, stopped
from oms.venue.replication import lineage, members
from oms.venue.replication.vote_file import VoteFile
from oms.wire.transport import keys
from oms.wire.transport.published_keys import read_revision

SEALED: Final = "node.toml.resizing"
RETIRED: Final = "node.toml.retired"
_MOUNT_POINT: Final = frozenset({errno.EBUSY, errno.EXDEV})  # These errors prevent a rename.


class Directory:
    """A data directory. Its methods raise OSError and SettingsError, and require `locked`."""

    def __init__(self, folder: DataFolder) -> None:
        self.folder = folder
        self.path = folder.path
        self.progress = read_json(folder.path / RESIZING_FILE, Progress)

    @contextlib.contextmanager
    def locked(self) -> Iterator[None]:
        """Check that nothing runs here, and keep the nodes from starting."""
        check_stopped(self.folder)
        with contextlib.ExitStack() as locks:
            for name in self.present():
                locks.enter_context(stopped(self._node(name)))
            yield

    def present(self) -> list[str]:
        """List the directory's nodes, sealed or not, without those that are lost or retired."""
        names = [node.node_id for node in self.folder.venue.nodes]
        return [name for name in names if self.is_sealed(name) or not self.folder.is_lost(name)]

    def is_sealed(self, name: str) -> bool:
        return (self.path / name / SEALED).exists()

    def reports(self, resize: Resize) -> list[Report]:
        return [report_of(resize, self._node(one), self._settings(one)) for one in self.present()]

    def begin(self, resize: Resize) -> None:
        """Check what would otherwise fail after the decision, and record the resize."""
        for gateway in self.folder.venue.gateways:
            load_gateway(self.folder, gateway.name)
        here = [node.node_id for node in self.folder.venue.nodes if node.node_id in resize.old]
        for name in resize.removed:
            for path in self._files_of(name):
                if os.path.lexists(target := self.path / SET_ASIDE / path.name):
                    raise rejected(
                        f"{path} cannot be moved aside, because {target} exists",
                        f"move {target} elsewhere, and repeat the command",
                    )
        self._store(Progress(resize, here))

    def seal_and_report(self, resize: Resize) -> list[Report]:
        """The reports stay true until the resize is carried out or canceled."""
        for name in self.present():
            self._seal(name)
        check_stopped(self.folder)  # A starting node may have read its settings before the seal.
        return self.reports(resize)

    def withdraw_decision(self) -> None:
        """Forget a decision before its copies are removed or its nodes can run again."""
        assert self.progress is not None
        if self.progress.resize.decision is not None:
            resize = msgspec.structs.replace(self.progress.resize, decision=None)
            self._store(Progress(resize, self.progress.here))

    def undo(self) -> None:
        """Give the nodes their former settings back."""
        for name in self.present():
            self._unseal(name)

    def carry_out(self, resize: Resize, decision: Decision) -> None:
        """Store the decision, and perform the steps that remain."""
        assert self.progress is not None
        progress = msgspec.structs.replace(self.progress, resize=resize)
        self._store(progress)
        steps = plan.steps(
            resize, progress.here, decision.source.node_id, is_one_host=self.folder.may_ask
        )
        for number in range(progress.steps_done, len(steps)):
            self._perform(steps[number], resize, decision)
            self._store(msgspec.structs.replace(progress, steps_done=number + 1))

    def end(self) -> None:
        """Let the directory be opened again."""
        (self.path / RESIZING_FILE).unlink()
        sync_folder(self.path)
        self.progress = None

    def _store(self, progress: Progress) -> None:
        write_json(self.path / RESIZING_FILE, progress)
        self.progress = progress

    def _perform(self, step: Step, resize: Resize, decision: Decision) -> None:
        match step.action:
            case Action.SEAL:
                self._seal(step.node_id)
            case Action.COPY:
                self._copy(step.node_id, decision)
            case Action.RETIRE:
                self._retire(step.node_id)
            case Action.INSTALL:
                self._install(step.node_id)
            case Action.RELIST:
                self._relist(step.node_id, decision)
            case Action.PUBLISH:
                self._publish(resize, decision)
            case Action.UNSEAL:
                self._unseal(step.node_id)

    def _seal(self, name: str) -> None:
        _move(self.folder.node_settings(name), self.path / name / SEALED)

    def _unseal(self, name: str) -> None:
        _move(self.path / name / SEALED, self.folder.node_settings(name))

    def _copy(self, name: str, decision: Decision) -> None:
        """Write a sealed node, or on several hosts the files that `oms node format` installs."""
        staged, source = self.path / NEW_NODES / name, decision.source
        if staged.exists():
            shutil.rmtree(staged)
        original = self._node(source.node_id)
        target = staged if self.folder.may_ask else node_in(staged)
        former = self._settings(source.node_id)
        new = new_node_settings(self.folder, name, decision.nodes)
        settings = msgspec.structs.replace(
            former,
            node_id=name,
            nodes=new.nodes,
            data=new.data,
            core=None,
            has_journal=True,
            metrics=former.metrics and new.metrics,  # A closed metrics port stays closed.
        )
        copy = msgspec.structs.replace(original, path=target, node_id=name)
        try:
            copy_node(original, copy, decision.term)
        except OSError:
            shutil.rmtree(staged, ignore_errors=True)  # The disk may be full.
            raise
        staged.chmod(0o700)
        if self.folder.may_ask:
            write_whole(staged / SEALED, to_toml(settings))
            return
        (copy.journal / "vote").unlink()  # The new host writes its own.
        sync_folder(copy.journal)
        write_whole(staged / RESTORED / f"{name}.toml", to_toml(settings))
        restored.write_list(staged, decision.public_keys[name], source.last_index, decision.term)

    def _install(self, name: str) -> None:
        secret = keys.secret_file(keys.node_name(name))
        _move(self.path / NEW_NODES / secret, self.folder.keys / secret)
        _move(self.path / NEW_NODES / name, self.path / name)

    def _retire(self, name: str) -> None:
        _move(self.path / name / SEALED, self.path / name / RETIRED)
        (self.path / SET_ASIDE).mkdir(mode=0o700, exist_ok=True)
        for path in self._files_of(name):
            try:
                _move(path, self.path / SET_ASIDE / path.name)
            except OSError as error:
                if error.errno not in _MOUNT_POINT:
                    raise

    def _relist(self, name: str, decision: Decision) -> None:
        node, settings = self._node(name), self._settings(name)
        with closing(VoteFile(node.journal / "vote", node.cluster_id)) as vote:
            if vote.term < decision.term:
                vote.store(decision.term, None)
        if not self.folder.may_ask:
            # The nodes that stay and the new hosts found the resized cluster together.
            lineage.write(node.journal, lineage.after_resize(name, decision.term))
        # The node's own entry has the addresses on which it listens, which can differ behind NAT.
        own = next(one for one in settings.nodes if one.node_id == name)
        nodes = [own if one.node_id == name else one for one in decision.nodes]
        relisted = msgspec.structs.replace(settings, nodes=nodes)
        write_whole(self.path / name / SEALED, to_toml(relisted))
        # Earlier replacements would otherwise be announced, although their nodes may have left.
        (node.journal / members.FILE).unlink(missing_ok=True)
        sync_folder(node.journal)

    def _publish(self, resize: Resize, decision: Decision) -> None:
        publish_keys(self.folder, resize, decision)
        venue = self.folder.venue
        for gateway in venue.gateways:
            settings = load_gateway(self.folder, gateway.name)
            relisted = msgspec.structs.replace(settings, nodes=decision.nodes)
            write_whole(self.folder.gateway_settings(gateway.name), to_toml(relisted))
        nodes = [node for node in venue.nodes if node.node_id not in resize.removed]
        if self.folder.may_ask:
            nodes = decision.nodes
            retired = list(dict.fromkeys([*venue.retired, *resize.removed]))
            venue = msgspec.structs.replace(venue, retired=retired)
        if len(nodes) != len(venue.nodes):  # Cores are reserved by position in the list.
            (self.path / reserved_cores.FILE_NAME).unlink(missing_ok=True)
        self.folder.venue = msgspec.structs.replace(venue, nodes=nodes)
        write_whole(self.path / VENUE_FILE, to_toml(self.folder.venue))

    def _files_of(self, name: str) -> Sequence[Path]:
        secret = self.folder.keys / keys.secret_file(keys.node_name(name))
        return [path for path in (self.path / name, secret) if path.exists()]

    def _settings(self, name: str) -> NodeSettings:
        path = (
            self.path / name / SEALED if self.is_sealed(name) else self.folder.node_settings(name)
        )
        settings = load(path, NodeSettings)
        check_ownership(self.folder, path, settings, (settings.node_id, name))
        return settings

    def _node(self, name: str) -> NodeFolder:
        settings = self._settings(name)
        return NodeFolder(Path(settings.data), name, int(settings.cluster_id, 16), settings.engine)


def publish_keys(folder: DataFolder, resize: Resize, decision: Decision) -> None:
    """Write the public keys, and then `cluster.toml` unless it already lists the new nodes."""
    for name in resize.removed:
        (folder.keys / keys.public_file(keys.node_name(name))).unlink(missing_ok=True)
    if folder.may_ask:  # Subscribers copy these files, because they have no cluster.toml.
        for name, key in decision.public_keys.items():
            write_whole(folder.keys / keys.public_file(keys.node_name(name)), key)
    sync_folder(folder.keys)
    if decision.cluster is not None:
        listed = [node.node_id for node in read_cluster(folder.path).nodes]
        if listed == resize.new:
            return
        if folder.is_operators:
            publish_cluster(decision.cluster, folder.path)
        else:  # Only the operator's directory assigns revisions.
            write_cluster(folder.path, decision.cluster, read_revision(folder.path))


def _move(source: Path, target: Path) -> None:
    """Rename a file unless that has been done, and sync both directories in either case."""
    if source.exists():
        source.rename(target)
    for parent in dict.fromkeys((target.parent, source.parent)):
        if parent.exists():
            sync_folder(parent)
