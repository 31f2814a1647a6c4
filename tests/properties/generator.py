"""A seeded source of log entries that looks at the oracle's state, so that things really happen.

Called by the comparison. Promises: the same seed gives the same steps. Prices gather around the
best prices, cancels and replaces aim at live orders, a closed day is opened again; and on top of
that a share of everything is wrong: numbers, epochs, times, fields, bytes.
"""

import itertools
from collections.abc import Callable
from random import Random

from msgspec.structs import replace

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import KillScope, Phase
from oms.messages.records import RULES_KNOWN
from oms.reference.order import Order
from oms.reference.state.state import Venue
from tests.properties import operations, orders, venues, wrong
from tests.properties.acting import Acting
from tests.properties.dice import I64_MIN, Dice
from tests.properties.linking import Linking
from tests.properties.naming import Naming
from tests.properties.operations import COLLECTING
from tests.properties.steps import Planned, Signed, Step
from tests.scenarios.core_lacks import CORE_HAS

CALL_REPAIRS = 0.02  # calls last, so that orders come together in them
TRIP_REPAIRS = 0.1
TAKER_SHARE = 0.45
CALLING_SHARE = 0.25  # venues whose calls begin and end all the time
DEEP_SHARE = 0.2
CROWDED_SHARE = 0.2  # of the deep ones
CROWD_MIN = 1_500  # more than one entry may cancel
LOST_SHARE = 0.005  # gateways, and sessions that log out
CUT_SHARE = 0.005
CROWD_SHARE = 0.1  # of the entries while there are fewer

Maker = Callable[[Dice, Venue], c.Command]


class Generator:
    """Makes random steps, one after the other."""

    def __init__(
        self, rng: Random, *, must_be_deep: bool = False, parts: frozenset[str] = CORE_HAS
    ) -> None:
        """`parts`: of those that a core may lack, which there are."""
        is_deep = rng.random() < DEEP_SHARE or must_be_deep
        self._is_crowded = is_deep and rng.random() < CROWDED_SHARE and not must_be_deep
        # a session that is lost takes its orders along: no book becomes deep
        self._lost_share = 0.0 if must_be_deep else LOST_SHARE
        self.crowd_orders = 0  # how many commands came in crowds
        self._opening = venues.opening(rng, is_deep=is_deep)
        self._dice = Dice(rng, is_deep=is_deep)
        self._naming = Naming(Random(str(rng.getstate())), parts) if parts else None
        self._linking = Linking(Random(f"links {rng.getstate()}"), self._dice)
        self._acting = Acting(Random(f"acts {rng.getstate()}"))
        if self._naming:
            self._opening = self._naming.opened(self._opening)
        mass_weight = 4 if self._is_crowded else 0 if is_deep else 1
        makers: list[tuple[int, Maker]] = [
            (46 if must_be_deep else 40, orders.new_order),
            (0 if must_be_deep else 6, orders.taker),
            (16, orders.replace),
            (4 if is_deep else 9, orders.cancel),
            (6, orders.reduce),
            (1, orders.query),
            (1, orders.refused),
            (3, operations.posting),
            (1, operations.fees),
            (1, operations.currency),
            (1, operations.bust),
            (0 if is_deep else 1, operations.limits),
            (0 if is_deep else 1, operations.set_instrument),
            (0 if must_be_deep else 1, operations.phase),
            (0 if is_deep else 1, operations.set_bands),
            (0 if must_be_deep else 1, operations.set_ticks),
            (0 if is_deep else 2, operations.set_scales),
            (0 if is_deep else 2, operations.split_shares),
            (0 if is_deep else 2, operations.corporate_action),
            (1 if self._dice.is_lasting else 0, operations.turn_day),
            (4 if rng.random() < CALLING_SHARE else 0, operations.call_phase),
            (1, operations.identity),
            (0 if is_deep else 1, operations.set_capacity),
            (1, operations.login),
            (1, operations.set_self_trade),
            (0 if is_deep else 1, operations.set_kill),
            (0 if is_deep else 1, orders.change_entry),
            (0 if is_deep else 1, operations.set_restriction),
            (0 if is_deep else 1, operations.set_risk),
            (mass_weight, orders.mass_cancel),
            (mass_weight, operations.admin_mass_cancel),
        ]
        self._makers = [maker for _, maker in makers]
        self._up_to = list(itertools.accumulate(weight for weight, _ in makers))

    def next_step(self, venue: Venue) -> Step:
        """One more log entry, given where the oracle stands."""
        if self._opening:
            return self._opening.pop(0)
        dice, rng = self._dice, self._dice.rng
        dice.last_refs.clear()
        dice.time_ns += rng.choice((0, 1, 1_000, 1_000_000))
        if self._is_crowded and len(venue.live) < CROWD_MIN and rng.random() < CROWD_SHARE:
            crowd = orders.crowd(dice, venue)  # It is empty if nobody may enter orders.
            self.crowd_orders += len(crowd)
            return Step(dice.time_ns, tuple(Planned(order) for order in crowd))
        if rng.random() < 0.01:
            planned = tuple(self._planned(venue) for _ in range(rng.randint(1, 3)))
            raw = wrong.garbage(dice, venue, Step(dice.time_ns, planned))
            return Step(dice.time_ns, raw=raw)
        count = rng.choice((1, 1, 1, 2, 4, 9)) if rng.random() > 0.03 else 0
        planned = tuple(self._planned(venue) for _ in range(count))
        stamp = dice.time_ns if rng.random() > 0.01 else rng.choice((0, -5, I64_MIN))
        return Step(stamp, planned)

    def _planned(self, venue: Venue) -> Planned:
        rng = self._dice.rng
        command = self._repair(venue)
        if command is None:
            command = rng.choices(self._makers, cum_weights=self._up_to)[0](self._dice, venue)
        command = self._linking.perhaps(venue, command)
        if self._naming:
            command = self._naming.perhaps(venue, command)
        command = self._acting.perhaps(venue, command)
        if rng.random() < self._lost_share:
            return Planned(c.GatewayLost(rng.choice((7, 8, 9))))
        if rng.random() < self._lost_share:
            return Planned(c.Logout(rng.randint(0, len(venue.sessions) + 1), 0))
        if self._naming and (logout := self._naming.perhaps_logout(venue)):
            return Planned(logout)
        if venue.live and rng.random() < CUT_SHARE:
            return Planned(_cut(rng, rng.choice([*venue.live.values()])), natural=False)
        if isinstance(command, Signed) and rng.random() < 0.06:
            return wrong.distorted(self._dice, venue, command)
        if rng.random() < 0.05:
            command = wrong.odd(self._dice, command)
        return Planned(command)

    def _repair(self, venue: Venue) -> c.Command | None:
        """Bring the venue back to where orders trade, soon but not always."""
        rng, now = self._dice.rng, venue.numbers
        if rng.random() > 0.3 or not venue.sessions:
            return None
        asleep = [s.session_id for s in venue.sessions if not s.is_logged_in]
        if asleep:
            return c.Login(rng.choice(asleep), rng.randint(1, 10**6), rng.choice((7, 8)))
        sign = self._dice.sign(venue, 1)
        if not now.is_day_open and not now.sweep_slot:
            return ac.StartDay(*sign, now.trading_date + 1, venues.MIDNIGHT_NS)
        off = [
            (KillScope.VENUE, 0, now.is_killed),
            *((KillScope.SESSION, s.session_id, s.is_killed) for s in venue.sessions),
            *((KillScope.ACCOUNT, a.account_id, a.is_killed) for a in venue.accounts),
            *((KillScope.INSTRUMENT, i.instrument_id, i.is_killed) for i in venue.instruments),
        ]
        killed = [(scope, scope_id) for scope, scope_id, is_killed in off if is_killed]
        if killed:
            return ac.SetKill(*sign, *rng.choice(killed), 0)
        restricted = [(i.instrument_id, 0) for i in venue.instruments if i.restriction]
        restricted += [(key[1], key[0]) for key, p in venue.positions.items() if p.restriction]
        tripped = [n for n, limits in enumerate(venue.account_limits) if limits.day.tripped_by]
        if tripped and rng.random() < TRIP_REPAIRS:
            return ac.SetKill(*sign, KillScope.ACCOUNT, rng.choice(tripped), 0)
        if restricted:
            return ac.SetRestriction(*sign, *rng.choice(restricted), 0)
        quiet = [
            i.instrument_id
            for i in venue.instruments
            if i.phase != Phase.CONTINUOUS
            and (i.phase not in COLLECTING or rng.random() < CALL_REPAIRS)
        ]
        if quiet:
            return ac.SetPhase(*sign, rng.choice((0, rng.choice(quiet))), Phase.CONTINUOUS)
        return None


class LinkGenerator(Generator):
    """A venue of the newest rules with room, money and shares, in which links can trade.

    In most other venues, a limit or a lack of funds rejects the majority of the links.
    """

    def __init__(self, rng: Random, *, parts: frozenset[str] = CORE_HAS) -> None:
        super().__init__(rng, parts=parts)
        opening = venues.opening(rng, is_deep=True)
        self._opening = [
            step._replace(planned=tuple(_for_links(planned) for planned in step.planned))
            for step in (self._naming.opened(opening) if self._naming else opening)
        ]
        self._is_crowded = self._dice.is_deep = False
        self._linking.link_share = 0.35

    def _repair(self, venue: Venue) -> c.Command | None:
        """Add plain orders that trade, so that entries and legs are filled."""
        command = super()._repair(venue)
        if command is None and self._dice.rng.random() < TAKER_SHARE:
            return orders.taker(self._dice, venue)
        return command


def _for_links(planned: Planned) -> Planned:
    if not isinstance(planned.command, c.Genesis) or planned.command.records_following == 0:
        return planned
    return Planned(
        replace(
            planned.command, rule_version=RULES_KNOWN, trades_max=50, stops_max=0,
            trailing_stops_max=0, client_order_ids_max=0,
        )
    )  # fmt: skip


def _cut(rng: Random, order: Order) -> c.CutOrder:
    order_id = order.order_id + (rng.random() < 0.1)
    left = rng.choice((0, order.leaves // 2, order.leaves))
    return c.CutOrder(order.session_id, order.user_ref_num, order_id, left, order_id % 2)
