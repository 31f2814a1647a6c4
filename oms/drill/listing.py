"""Lists the stocks that a program names during `oms drill --stocks`.

The stage calls this module while the tap holds the program's request. A new stock becomes part of
the state to which the venue is reset, so it starts each scenario like a configured instrument.
"""

from pathlib import Path
from typing import Final

from msgspec.structs import replace

from oms.admin.session import AdminSession
from oms.local import LocalVenue
from oms.messages.admin_commands import AddInstrument
from oms.testvenue import reset

STOCKS_CONFIG: Final = Path(__file__).with_name("stocks.toml")
STOCKS_MAX: Final = 100


def list_stocks(venue: LocalVenue, symbols: list[str]) -> list[str]:
    """List new symbols like the venue's first instrument. Return those within the limit."""
    commands = reset.read_beginning(venue.folder.reset).commands
    listed = [one for one in commands if isinstance(one, AddInstrument)]
    admitted = symbols[: STOCKS_MAX - len(listed)]
    session = AdminSession(venue.requests())
    for number, symbol in enumerate(admitted, len(listed) + 1):
        command = replace(listed[0], instrument_id=number, symbol=symbol.encode())
        session.execute(command)
        commands.append(command)
    venue.folder.reset.write_bytes(reset.encode_beginning(commands))
    return admitted
