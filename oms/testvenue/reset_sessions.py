"""Returns the configured FIX sessions of a test venue to their settings. Called by `reset.py`."""

from collections.abc import Iterable, Iterator

from oms.admin.instruments import UNSIGNED
from oms.admin.names import BLANKS
from oms.messages import admin_commands as ac
from oms.messages import views
from oms.messages.enums import Protocol

_SETTINGS = ("default_account_id", "options", "version", "time_digits", "settings")


def is_configured(session: ac.OpenSession) -> bool:
    """Whether a session of the genesis comes from the table `[fix]`."""
    return session.protocol == Protocol.FIX and bool(session.name)


def reset_sessions(
    commands: Iterable[object], directory: views.Directory
) -> Iterator[ac.SetSession]:
    """A renamed session gets its name back, unless another session has taken that name. Pure."""
    sessions = {one.session_id: one for one in directory.sessions if one.protocol == Protocol.FIX}
    names = {number: one.name.strip(BLANKS).encode() for number, one in sessions.items()}
    for wanted in commands:
        if isinstance(wanted, ac.OpenSession):
            number = wanted.opened_session_id
            name = names[number] if wanted.name in names.values() else wanted.name
            values = {key: getattr(wanted, key) for key in _SETTINGS}
            now = {key: getattr(sessions[number], key) for key in _SETTINGS}
            if (name, values) != (names[number], now):
                yield ac.SetSession(*UNSIGNED, number, name=name, **values)
