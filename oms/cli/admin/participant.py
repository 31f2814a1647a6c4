"""`oms admin participant`: the firms that take part."""

from typing import Annotated

import typer

from oms.admin.instruments import ascii_name
from oms.admin.session import AdminRejected, AdminSession
from oms.bounds import USER_NAME_BYTES_MAX
from oms.cli.admin.administrator import UNSIGNED, administrator, applied, participants_of, usable
from oms.cli.options import Data
from oms.messages import admin_commands as ac
from oms.messages.event_records import Event
from oms.messages.reasons import RejectReason

app = typer.Typer(help="Add participants (member firms).", no_args_is_help=True)


@app.command("add")
def participant_add(
    name: Annotated[str, typer.Argument(help="The participant's name, up to 16 characters.")],
    data: Data,
) -> None:
    """Add a participant (a member firm) and print its number.

    Example: oms admin participant add "WEST WIND"
    """
    known = participants_of(data)
    with usable("cannot add the participant"):
        ascii_name(name, "participant", USER_NAME_BYTES_MAX)
        if name.isdigit():
            raise ValueError(f"the name {name} must not consist only of digits")
        if name in known.values():
            raise ValueError(f"participant {name} already exists")
    with administrator(data) as session:
        number, event = _first_free(session, max(known) + 1, name)
    applied(event, f"added participant {number} {name}")
    participants_of(data)  # an operator's keeps the name: nodes have the day's log alone


def _first_free(session: AdminSession, number: int, name: str) -> tuple[int, Event]:
    """Add at the first free number: somebody else may have taken one a moment ago."""
    while True:
        try:
            return number, session.execute(ac.AddParticipant(*UNSIGNED, number, name.encode()))
        except AdminRejected as refused:
            if refused.reason is not RejectReason.DUPLICATE_ID:
                raise
        number += 1
