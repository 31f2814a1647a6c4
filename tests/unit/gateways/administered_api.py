"""A served API that may administer, with a user of each role and a second participant.

NORTH has the accounts A1 and A2, the traders U1 and U2, and the role holders. SOUTH has the account
B1 and the trader SAM.
"""

import functools

from msgspec.structs import replace

from oms.admin import fields
from oms.admin.instruments import UNSIGNED
from oms.admin.names import Names
from oms.admin.operation import ApiSecrets, Facts
from oms.admin.operations import OPERATIONS
from oms.admin.passwords import with_hashes
from oms.bounds import EVENT_BYTES
from oms.messages import admin_commands as ac
from oms.messages.enums import EventKind
from oms.messages.event_records import unpack_events
from oms.messages.views import Totals
from tests.unit.gateways.served_api import play, secret_of

PASSWORD = "secret"
ROLES = {"ADA": "admin", "RITA": "risk", "AUDI": "read"}
RATES = {"orders": 100_000, "cancels": 100_000, "reads": 100_000}
_prepared = functools.cache(lambda: with_hashes(PASSWORD))


class Administered:
    """The owner's commands, and requests in the name of each user."""

    def __init__(self, api):
        self.api, self.venue, self.tokens = api, api.venue, {}

    @property
    def names(self):
        return Names(self.venue.engine.directory())

    def send(self, *commands):
        """Apply commands as the owner."""
        for command in commands:
            own = self.venue.engine.directory().sessions[0]
            signature = {"conn_epoch": own.conn_epoch, "client_seq": own.client_seq + 1}
            signed = replace(command, session_id=1, not_after_ns=1 << 62, **signature)
            kinds = [event.kind for event in unpack_events(self.venue.apply([signed]))]
            assert EventKind.ADMIN_APPLIED in kinds, command
        self.venue.run()

    def own(self, operation, /, **values):
        """Perform an operation as the owner. Every new password is PASSWORD."""
        parsed = fields.parse(OPERATIONS[operation], values)
        prepared = _prepared() if parsed.is_slow else parsed.prepare()
        secrets = ApiSecrets(b"1", secret_of)
        engine = self.venue.engine
        answers = [
            engine.totals() if kind is Totals else engine.account(request.account_id)
            for request, kind in parsed.reads(self.names)
        ]
        facts = Facts(engine.directory(), answers, prepared, api_secrets=secrets)
        plan = parsed.plan(facts)
        self.send(*plan.commands)
        return plan.details

    def revoke_password(self, user):
        view = self.names.user(user)
        self.send(*(ac.SetCredential(*UNSIGNED, view.user_id, one.place, 0, b"", b"")
                    for one in view.credentials))  # fmt: skip

    def token(self, user):
        """Issue a token as a login would, without the cost of hashing the password."""
        logins = self.api.server._service.shared.logins
        view = self.names.user(user)
        expiry_ms = self.venue.clock.wall_ns() // 1_000_000 + 900_000
        return logins.identity.make_token(view, view.credentials[-1].verifier, expiry_ms)

    async def call(self, user, method, path, body=None, **headers):
        if user not in self.tokens:
            self.tokens[user] = self.token(user)
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        headers["authorization"] = f"Bearer {self.tokens[user]}"
        return await self.api.call(method, path, body, headers)

    async def post(self, user, operation, /, idempotency_key=None, **body):
        headers = {} if idempotency_key is None else {"idempotency_key": idempotency_key}
        return await self.call(user, "POST", f"/v1/admin/{operation}", body, **headers)

    async def get(self, user, what):
        return await self.call(user, "GET", f"/v1/admin/{what}")

    def cash(self, account="A1"):
        return self.venue.engine.account(self.names.account(account).account_id).cash // 10_000

    def applied_count(self):
        return self.venue.events[::EVENT_BYTES].count(EventKind.ADMIN_APPLIED)

    async def caught_up(self):
        await self.api.server._service.venue.wait_for_seq(self.venue.engine.event_seq)


async def administered(api):
    api.venue.allow_administration()
    world = Administered(api)
    world.own("add-participant", name="SOUTH")
    world.own("add-account", account="B1", participant="SOUTH")
    world.own("deposit", account="B1", amount="1000000")
    world.own("deposit-shares", account="B1", symbol="OAK", quantity="1000")
    world.own("add-user", name="SAM", accounts=["B1"])
    for name, role in ROLES.items():
        world.own("add-user", name=name, role=role, participant="NORTH")
    await world.caught_up()
    return world


def play_administered(scenario):
    async def prepared(api):
        await scenario(await administered(api))

    play(prepared, rates=RATES)
