"""Random venues that have a drop copy session from their genesis on."""

from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages.enums import SessionOption, SessionSetting
from oms.reference.state.state import Venue
from tests.properties.generator import Generator, LinkGenerator
from tests.properties.steps import Planned, Step


class CopyGenerator(Generator):
    """Every session reads copies, and every second one has complete reports."""

    def next_step(self, venue: Venue) -> Step:
        step = super().next_step(venue)
        return step._replace(planned=tuple(map(_as_reader, step.planned)))


class LinkCopyGenerator(CopyGenerator, LinkGenerator):
    """The same, with many linked orders."""


def _as_reader(planned: Planned) -> Planned:
    command = planned.command
    if not isinstance(command, ac.OpenSession | ac.SetSession):
        return planned
    options = command.options | SessionOption.READS_COPIES
    settings = SessionSetting.COMPLETE_REPORTS * (command.opened_session_id % 2)
    return planned._replace(command=replace(command, options=options, settings=settings))
