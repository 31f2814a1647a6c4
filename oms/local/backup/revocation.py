"""Revokes the backup keys when a venue's keys are rotated.

Called by `oms cluster keys`. A backup key reads the whole log, and needs only the nodes' new public
keys to keep doing so. Backup keys are credentials in the log, so only a running venue can revoke
them.
"""

from collections.abc import Iterable, Iterator
from pathlib import Path

from oms.admin import credentials
from oms.admin.session import AdminSession
from oms.local.backup.source import most_advanced
from oms.local.node_folders import present_nodes
from oms.local.node_log import open_log
from oms.messages import link, views
from oms.messages.enums import CredentialKind
from oms.venue.node.engine import make_engine
from oms.venue.node.recovery import skip_orders, snapshot_shelf


def revoke_backup_keys(session: AdminSession) -> Iterator[str]:
    """Revoke every backup key, and yield its public half. Raises: SettingsError."""
    for user, key in _backup_keys(session.read(link.GetDirectory(), views.Directory).users):
        session.execute(credentials.remove(user.user_id, key.place))
        yield credentials.public_text(key)


def has_backup_keys(data: Path) -> bool:
    """Return whether the stopped venue on this host has a backup key. Raises: SettingsError."""
    node, _ = most_advanced(present_nodes(data))
    engine, skips = make_engine(node.engine), skip_orders.load(node.path)
    for snapshot in snapshot_shelf.load_all(node)[1][:1]:
        engine.restore(bytes(snapshot.state))
    with open_log(node, has_archive=False) as reader:
        for entry in reader.entries(engine.applied_index + 1, reader.last_index):
            if entry.is_ours and entry.log_index not in skips:
                engine.apply(entry.log_index, entry.batch)
            else:
                engine.skip_to(entry.log_index)
    return bool(_backup_keys(engine.directory().users))


def _backup_keys(
    users: Iterable[views.UserView],
) -> list[tuple[views.UserView, views.CredentialView]]:
    return [
        (user, key)
        for user in users
        for key in user.credentials
        if key.kind == CredentialKind.BACKUP_KEY
    ]
