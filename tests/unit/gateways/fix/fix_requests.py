"""A FIX client that writes each request as its differences from a plain one, in any version.

The venue has an exchange code, security IDs, a currency and a time zone. `#` in a request or an
expected response stands for a number that is new in each case, so that cases can share a venue.
"""

import functools
from zoneinfo import ZoneInfo

from oms.config.fix import FixSettings
from oms.gateways.fix.logon import Shared
from oms.gateways.fix.session import Session
from oms.messages.admin_commands import AddCurrency
from oms.messages.commands import Login
from tests.unit.gateways.fix.test_fix_lists import Trader
from tests.unit.gateways.fix_line import VENUE, FixLine
from tests.unit.gateways.lines import Spoken
from tests.unit.gateways.served_venue import play

ISIN, CUSIP, ELM_ISIN = "US0000000001", "000000001", "US0000000002"
SETTINGS = FixSettings(
    exchanges=["XNAS"], security_ids={"OAK": {"4": ISIN, "1": CUSIP}, "ELM": {"4": ELM_ISIN}}
)
TIME = "60=20260921-12:00:00"
ORDER = "55=OAK|54=1|38=100|40=2|44=99"
PLAIN = {
    "D": f"11=a#|21=1|{ORDER}|{TIME}",
    "G": f"11=b#|41=a#|21=1|{ORDER}|{TIME}",
    "F": f"11=c#|41=a#|55=OAK|54=1|{TIME}",
    "H": "11=a#|55=OAK|54=1",
    "E": f"66=L#|394=3|1385=2|68=2|73=2|11=a#|67=1|{ORDER}",
    "K": f"66=L#|{TIME}",
    "q": f"11=m#|530=7|{TIME}",
    "AF": "584=Q#|585=7",
}
_LEG = "11=leg#|67=2|55=OAK|54=2|38=100|40=3|99=90"
_HEADER = ("43", "97", "122", "128")


def _fields(text):
    return dict(field.split("=", 1) for field in text.split("|") if field)


class Requester(Trader):
    """See the module's header. `case` is the number for `#`."""

    case = 0

    async def ask(self, msg_type, changes, *expected, leg=""):
        """Send a request and check its responses. A field without a value is left out."""
        fields = _fields(PLAIN.get(msg_type, "")) | _fields(changes)
        in_order = sorted(fields.items(), key=lambda field: field[0] not in _HEADER)
        if msg_type == "E":
            in_order += (_fields(_LEG) | _fields(leg)).items()
        body = "|".join(f"{tag}={value}" for tag, value in in_order if value)
        self.send(f"35={msg_type}|{body}".replace("#", str(self.case)))
        return await self.expect(*(words.replace("#", str(self.case)) for words in expected))

    async def rejection(self, msg_type, changes, expected=""):
        """Text (58) of the only response."""
        (response,) = await self.ask(msg_type, changes, expected)
        return response[b"58"].decode()


def play_requests(scenario, version=b"FIX.4.4"):
    """Run a scenario with a client that is logged on."""

    async def logged_on(served):
        served.venue.apply([Login(1, 4711, 1)])
        served.venue.apply([AddCurrency(1, 1, 1, 1 << 62, 1, b"USD", 10**8)])
        served.venue.run()
        await scenario(await Requester.log_on(served, version))

    play(logged_on, gateway_with_settings())


def gateway_with_settings():
    shared = Shared(SETTINGS, ZoneInfo("America/New_York"))
    return Spoken("fix", functools.partial(Session, comp_id=VENUE, shared=shared), FixLine)
