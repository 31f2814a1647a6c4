"""Tries a new venue's first entries on an engine: the log would silently skip refused ones."""

from oms._core.engine import Engine
from oms.config import refused_config
from oms.messages.enums import CommandKind, EventKind
from oms.messages.event_records import unpack_events
from oms.messages.reasons import RejectReason
from oms.messages.records import field_at


def try_genesis(entries: list[bytes]) -> None:
    """Raises: SettingsError with the first command that the engine refuses."""
    engine = Engine()
    for index, entry in enumerate(entries, 1):
        engine.apply(index, entry)
        for event in unpack_events(engine.events()):
            if event.kind == EventKind.ADMIN_REJECTED:
                command, reason = CommandKind(event.qty), RejectReason(event.reason)
                field = field_at(event.qty, event.bad_field)
                raise refused_config(f"the engine rejected {command.name}: {reason.name} {field}")
    if not engine.has_genesis:
        raise refused_config("the engine rejected the configured capacities")
