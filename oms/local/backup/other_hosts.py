"""Names the files that a backup lacks because they are on the venue's other hosts.

`oms backup` prints these lines when it makes or verifies a backup, while the operator can still
copy the files. Nothing is written here.
"""

from collections.abc import Iterator
from pathlib import Path

from oms.local import api_secrets
from oms.local.backup.kept import SETTINGS, VENUE, Backup
from oms.local.backup.selection import TIMETABLE_FILE
from oms.messages import views
from oms.venue.node.engine import make_engine
from oms.venue.node.recovery import snapshot_shelf
from oms.wire.transport.keys import API_KEYS


def lacking_files(out: Path, kept: Backup, directory: views.Directory | None) -> Iterator[str]:
    """Yield each warning with its remedy. `directory` defaults to that of the newest snapshot."""
    if not kept.has_several_hosts:
        return
    names = {path.name for path in (*kept.files_in(out, VENUE), *(out / VENUE).glob("*"))}
    remedy = f"from the operator's directory into {out / VENUE}"
    users = _users_in_snapshot(out, kept) if directory is None else directory.users
    secrets = api_secrets.lacking(names, users)
    has_http = any(one.protocol == "http" for one in kept.gateways)
    if secrets or (has_http and not any(name.startswith(API_KEYS) for name in names)):
        yield (
            f"warning: the backup lacks {', '.join(secrets) or f'{API_KEYS}*'}, which API keys"
            f" require after a restore that keeps them; copy keys/{API_KEYS}* {remedy}"
        )
    if doubt := schedule_doubt(out, kept):
        yield f"warning: {doubt}; if the venue has a schedule, copy timetable.* {remedy}"
    stored = {path.stem for path in kept.files_in(out, SETTINGS)}
    if nodes := [name for name in kept.nodes if name not in stored]:
        yield (
            f"warning: the backup lacks the node settings of {', '.join(nodes)}; keep your own copy"
            " of each node.toml"
        )
    if gateways := [one.name for one in kept.gateways if one.name not in stored]:
        yield (
            f"warning: the backup lacks the gateway settings of {', '.join(gateways)}, including"
            " TLS; keep your own copy of each gateway.toml, certificate and private key"
        )


def schedule_doubt(out: Path, kept: Backup) -> str:
    """Return why the venue's trading schedule may differ from the backup's, or an empty text."""
    if not kept.has_several_hosts or (out / VENUE / TIMETABLE_FILE).is_file():
        return ""
    for path in kept.files_in(out, VENUE):
        if path.name == TIMETABLE_FILE:
            return (
                f"the backup has only a gateway's copy of the trading schedule ({path}), which can"
                " be outdated and is not restored"
            )
    return "the backup lacks the operator's trading schedule"


def _users_in_snapshot(out: Path, kept: Backup) -> list[views.UserView]:
    node = kept.node(out)
    for snapshot in snapshot_shelf.load_all(node)[1]:
        if snapshot.log_index <= kept.log_index:
            engine = make_engine(node.engine)
            engine.restore(bytes(snapshot.state))
            return list(engine.directory().users)
    return []
