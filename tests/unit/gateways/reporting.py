"""An HTTP gateway to a venue of two participants, with trades, acts and a reporting database."""

import itertools
from contextlib import closing
from pathlib import Path

from oms.messages import admin_commands as ac
from oms.messages.commands import Act, Login
from oms.messages.enums import Protocol, SessionOption
from oms.venue.history.store import FILE, Store
from oms.venue.history.writing.following import follow, open_projector
from tests.support.link_venue import CLUSTER_ID
from tests.unit.gateways import readers
from tests.unit.gateways.served_api import HttpAnswer, ServedApi, order

NOBODY = (0, 0, 0, 0)
NEVER = 1 << 62
PASSWORDS = {"U1": "P1", "U2": "P2"}


class Reporting:
    """U1 trades for A1 and A2 of NORTH, and SOUTHY for B1 of SOUTH."""

    def __init__(self, api: ServedApi, folder: Path) -> None:
        self.api, self.venue, self.path = api, api.venue, folder / FILE
        self.user_ids = readers.add_users(api.venue)
        self._tokens: dict[str, str] = {}
        self._numbers = itertools.count(1)
        self._acting = len(self.venue.engine.directory().sessions) + 1
        own = (self._acting, 1, 0, Protocol.HTTP, SessionOption.ASKS_FOR_OTHERS, 0, 0, 0, b"acts")
        readers.as_owner(self.venue, (ac.OpenSession, *own))

    @classmethod
    async def start(cls, api: ServedApi, folder: Path) -> Reporting:
        self = cls(api, folder)
        api.venue.tables = self.path
        await api.restart()
        await self.trade("=1+1", "south-1")
        self.act("BOSS", ac.DepositCash(*NOBODY, readers.A1, 1_230_000))
        self.act("BOSS", ac.Transfer(*NOBODY, readers.A1, readers.B1, 1, 5))
        self.act("RISKS", ac.SetRestriction(*NOBODY, 2, readers.B1, 1))
        self.write()
        return self

    async def use(self, user: str) -> None:
        if user not in self._tokens:
            await self.api.log_in(user, PASSWORDS.get(user, readers.PASSWORD))
            self._tokens[user] = self.api.token
        self.api.token = self._tokens[user]

    async def trade(self, north: str = "", south: str = "") -> None:
        """A1 sells to B1. The arguments are the client order IDs."""
        number = next(self._numbers)
        for user, entry in (
            ("U1", order(north or f"n{number}", side="SELL")),
            ("SOUTHY", order(south or f"s{number}", account="B1")),
        ):
            await self.use(user)
            assert (await self.api.call("POST", "/v1/orders", entry)).status == 201

    def act(self, user: str, *commands: ac.AdminCommand, key: int = 0, before: int = NEVER) -> None:
        self.venue.apply([Login(self._acting, next(self._numbers), 1)])
        sessions = self.venue.engine.directory().sessions
        asker = next(one.session_id for one in sessions if one.user_id == self.user_ids[user])
        signature = self._acting, sessions[self._acting - 1].conn_epoch, 1, NEVER
        self.venue.apply([Act(*signature, commands, asker, key, 0, before)])
        self.venue.run()

    def write(self) -> None:
        """Bring the reporting database up to date."""

        def entries(from_index: int):
            yield from enumerate(self.venue.entries[from_index - 1 :], from_index)

        with closing(Store(self.path)) as store:
            follow(open_projector(store, f"{CLUSTER_ID:016x}", entries), entries, lambda _: None)

    async def get(self, user: str, path: str, **headers: str) -> HttpAnswer:
        await self.use(user)
        return await self.api.call("GET", f"/v1/reports/{path}", headers=headers)

    async def rows(self, user: str, path: str) -> list[dict]:
        said = await self.get(user, path)
        assert said.status == 200, said.body
        return said.body["rows"]
