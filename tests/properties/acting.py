"""Random acts and roles, which rule version 9 has: administrative commands sent for other users.

The generator passes every command through `Acting.perhaps`, which has its own random source.
"""

from random import Random

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import Entitlement, KillScope, Protocol, SessionOption
from oms.reference.state.state import Venue
from tests.properties import risk
from tests.properties.dice import I64_MAX

ROLES = (Entitlement.ADMIN, Entitlement.RISK, Entitlement.RISK, Entitlement.READ, 0)
NOBODY = (0, 0, 0, 0)


class Acting:
    def __init__(self, rng: Random) -> None:
        self._rng = rng
        self._share = rng.choice((0.0, 0.5, 0.9))
        self._sent: list[c.Act] = []

    def perhaps(self, venue: Venue, command: c.Command) -> c.Command:
        """The command, an act that contains it, or a change of somebody's role."""
        rng = self._rng
        if not venue.has_rules_9 or not isinstance(command, ac.AdminCommand):
            return command
        if rng.random() < 0.03:
            return self._cancel(venue, (1, 0, 0, I64_MAX))
        gateways = [s for s in venue.sessions if s.options & SessionOption.ASKS_FOR_OTHERS]
        askers = [s for s in venue.sessions if s.protocol == Protocol.HTTP and s not in gateways]
        if not gateways or not askers or rng.random() >= self._share:
            return command
        asker = rng.choice(askers if rng.random() < 0.95 else venue.sessions)
        if rng.random() < 0.1 and asker.user_id > 1:
            return ac.Grant(1, 0, 0, I64_MAX, asker.user_id, 0, rng.choice(ROLES))
        if self._sent and rng.random() < 0.1:
            return rng.choice(self._sent)
        commands = [
            command if rng.random() < 0.4 else self._of_an_officer(venue, asker.user_id)
            for _ in range(rng.choice((1, 1, 1, 1, 2, 3, 0)))
        ]
        version = venue.numbers.directory_changes + 1
        act = c.Act(
            rng.choice(gateways if rng.random() < 0.95 else askers).session_id, 0, 0, I64_MAX,
            tuple(commands), asker.session_id, rng.choice((0, rng.randint(1, 200))),
            rng.randint(0, 1), rng.choices((I64_MAX, 1), (20, 1))[0],
            rng.choices((0, version, version - 1), (5, 5, 1))[0],
        )  # fmt: skip
        self._sent = [*self._sent[-9:], act]
        return act

    def _cancel(self, venue: Venue, signature: tuple[int, int, int, int]) -> ac.AdminCancelOrder:
        orders = [*venue.live.values()]
        ids = [id_ for order in orders[-9:] for id_ in (order.known_id, order.order_id)]
        return ac.AdminCancelOrder(*signature, self._rng.choice([0, *ids]))

    def _of_an_officer(self, venue: Venue, user_id: int) -> ac.AdminCommand:
        """A command for the risk controls of an account, usually of the user's participant."""
        rng, participant_id = self._rng, venue.users[user_id - 1].participant_id
        own = [a.account_id for a in venue.accounts if a.participant_id == participant_id]
        account_id = rng.choice(own * 9 + [0, 1])
        limits = (rng.choice((0, 500, 10**7, 10**12)) for _ in range(4))
        return rng.choice(
            (
                ac.SetKill(*NOBODY, KillScope.ACCOUNT, account_id, rng.choice((0, 0, 1))),
                ac.SetRestriction(*NOBODY, 1, account_id, rng.choice((0, 4, 12))),
                ac.SetSelfTrade(*NOBODY, account_id, rng.choice((0, 0, 1)), rng.randint(0, 2)),
                ac.SetLimits(*NOBODY, account_id, *limits),
                ac.SetDayLimits(*NOBODY, account_id, 4, 0, 0, 0, rng.choice((0, 40, 400))),
                ac.SetDayLimits(*NOBODY, account_id, rng.choice((1, 3, 9)), 0, 10**8, 10**11, 0, 1),
                ac.AdminMassCancel(*NOBODY, of_account_id=account_id),
                self._cancel(venue, NOBODY),
                *(risk.set_risk(rng, NOBODY, venue) for _ in range(5)),
            )
        )
