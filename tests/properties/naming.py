"""Random commands with client order ids, made of those without: new ids, repeats, used ones, orders
meant by id or by number, gateways that ask for others; and sessions that number their logins.

Called by the generator. Promises: deterministic in its random source, which is its own, so that the
rest of a sequence is what it would be without.
"""

from random import Random

import msgspec

from oms.messages import admin_commands as ac
from oms.messages import commands as c
from oms.messages.enums import NameOption, Policy, Protocol, SessionOption, TimeInForce
from oms.messages.rule_versions import RULES_CANCEL_KEYS, RULES_CARRIED_REPORTS, RULES_PENDING_IDS
from oms.reference.order import Order
from oms.reference.state.state import Venue
from tests.properties.steps import Planned, Step

NOBODY = {"session_id": 0, "conn_epoch": 0, "client_seq": 0, "not_after_ns": 0}
IDS_MAX = (0, 0, 0, 0, 0, 0, 8, 60)
ECHOES = (
    b"", b"", b"desk-7", b"e" * 64, b"e" * 65, b"e" * 128, b"a\0b", b"\0", bytes(64) + b"x",
    b"66=L", b"66=" + b"L" * 64 + b"\x01453=1\x0158=note", b"66=" + b"L" * 125, b"66=\0\x01",
)  # fmt: skip
ODD_IDS = (b"", b"two words", b"\x7f", b"x" * 64, b"a\0b")
GATEWAY_SHARE = 0.5  # venues with a session that asks for others
GATEWAY = 2  # its session
REPEATED = 0.1
BEHIND_CHANGE = 0.25
KEYED = 0.4


class Naming:
    """What the ids of one venue were so far."""

    def __init__(self, rng: Random, parts: frozenset[str]) -> None:
        self._rng, self._parts = rng, parts
        self._share = rng.choice((0.0, 0.3, 0.9))
        self._count = 0
        self._said: list[c.Named | c.NewLink] = []

    def opened(self, steps: list[Step]) -> list[Step]:
        """The venue's first entries, with room for so many ids, and perhaps with a gateway."""
        has_gateway = self._rng.random() < GATEWAY_SHARE
        return [
            step._replace(
                planned=tuple(self._opened(p, has_gateway=has_gateway) for p in step.planned)
            )
            for step in steps
        ]

    def _opened(self, planned: Planned, *, has_gateway: bool) -> Planned:
        command = planned.command
        if isinstance(command, c.Genesis):
            changed = msgspec.structs.replace(
                command, client_order_ids_max=self._rng.choice(IDS_MAX)
            )
            return planned._replace(command=changed)
        if isinstance(command, ac.OpenSession) and has_gateway and command.opened_session_id > 1:
            options, protocol = command.options, self._rng.choice((Protocol.FIX, Protocol.HTTP))
            if command.opened_session_id == GATEWAY:
                options |= SessionOption.ASKS_FOR_OTHERS
            if "numbered" in self._parts:
                options |= self._rng.choice((0, SessionOption.NUMBERS_LOGINS))
            if "copies" in self._parts:
                options |= self._rng.choice((0, 0, SessionOption.READS_COPIES))
            changed = msgspec.structs.replace(command, options=options, protocol=protocol)
            return planned._replace(command=changed)
        return planned

    def perhaps(self, venue: Venue, command: c.Command) -> c.Command:
        """The command, or one with an id that asks for the same."""
        rng = self._rng
        if "numbered" in self._parts:
            command = self._numbered(command)
        if "identity" in self._parts:
            command = self._identified(command)
        if "named" not in self._parts or rng.random() >= self._share:
            return command
        if self._said and rng.random() < REPEATED:
            return rng.choice(self._said)
        match command:
            case c.NewLink():
                return self._named_link(venue, command)
            case c.NewOrder() | c.MassCancel():
                meant, request = None, msgspec.structs.replace(command, user_ref_num=0, **NOBODY)
            case c.ReplaceOrder():
                order = venue.live.get((command.session_id, command.orig_user_ref_num))
                meant = self._meant(venue, order)
                request = msgspec.structs.replace(
                    command, user_ref_num=0, orig_user_ref_num=0, **NOBODY
                )
            case c.CancelOrder():
                order = venue.live.get((command.session_id, command.user_ref_num))
                meant = self._meant(venue, order)
                request = msgspec.structs.replace(command, user_ref_num=0, **NOBODY)
            case c.AccountQuery():
                meant = self._meant(venue, None)
                is_of_all = "asked" in self._parts and rng.random() < 0.4
                policy = Policy.WHOLE_ACCOUNT if is_of_all else Policy(0)
                request = c.OrderStatusQuery(
                    **NOBODY, policy=policy, account_id=rng.randint(0, 5), side=rng.randint(0, 2)
                )
            case _:
                return command
        if "named_refusals" not in self._parts and hasattr(request, "refuse_reason"):
            request = msgspec.structs.replace(request, refuse_reason=0)
        request = self._dated(venue, request)
        named = c.Named(
            command.session_id, 0, 0, command.not_after_ns, request, self._id(),
            rng.choice((0, NameOption.ANSWERS_REPEAT)), rng.randint(0, 50),
            self._asker(venue, command.session_id), self._deadline(venue), meant,
            ECHOES[self._count % len(ECHOES)],  # no draw: sequences stay what they were without
        )  # fmt: skip
        named = self._keyed(venue, self._behind_change(venue, named))
        self._said = [*self._said[-20:], named]
        return named

    def _behind_change(self, venue: Venue, named: c.Named) -> c.Named:
        """Let some requests name the session's last replace or cancel, which may be rejected."""
        if venue.numbers.rule_version < RULES_PENDING_IDS or named.meant is None:
            return named
        changes = [
            said.client_order_id
            for said in self._said
            if isinstance(said, c.Named) and said.meant and said.session_id == named.session_id
        ]
        if not changes or self._rng.random() > BEHIND_CHANGE:
            return named
        return msgspec.structs.replace(named, meant=c.Meant(changes[-1], named.meant.options))

    def _keyed(self, venue: Venue, named: c.Named) -> c.Named:
        """Give some cancels and mass cancels one of a few cancel keys."""
        is_cancel = isinstance(named.request, c.CancelOrder | c.MassCancel)
        if venue.numbers.rule_version < RULES_CANCEL_KEYS or not is_cancel:
            return named
        meant = named.meant or c.Meant()
        if meant.of_user_ref_num or self._rng.random() > KEYED:
            return named
        meant = msgspec.structs.replace(
            meant, options=meant.options | NameOption.HAS_CANCEL_KEY,
            of_session_id=self._rng.randint(0, 1), of_user_ref_num=self._rng.randint(0, 1),
        )  # fmt: skip
        return msgspec.structs.replace(named, meant=meant)

    def _dated(self, venue: Venue, request: c.Command) -> c.Command:
        """Give most GTD orders an ExpireDate. This draws no random number."""
        if getattr(request, "time_in_force", 0) != TimeInForce.GTD:
            return request
        today = venue.numbers.trading_date
        dates = (0, max(today - 1, 0), today, today, today + 1)
        return msgspec.structs.replace(request, user_ref_num=dates[self._count % len(dates)])

    def _named_link(self, venue: Venue, link: c.NewLink) -> c.NewLink:
        rng = self._rng
        named = msgspec.structs.replace(
            link,
            orders=tuple(self._dated(venue, order) for order in link.orders),
            names=tuple(c.LinkName(self._id(), rng.choice(ECHOES)) for _ in link.orders),
            options=rng.choice((0, NameOption.ANSWERS_REPEAT, NameOption.ANSWERS_REPEAT)),
            msg_seq=rng.randint(0, 50),
            asker_session_id=self._asker(venue, link.session_id),
            enter_before_ns=self._deadline(venue),
        )
        self._said = [*self._said[-20:], named]
        return named

    def perhaps_logout(self, venue: Venue) -> c.Logout | None:
        """A logout with delivery marks and a grace period, in the rule versions that have them."""
        rng = self._rng
        if venue.numbers.rule_version < RULES_CARRIED_REPORTS or "numbered" not in self._parts:
            return None
        if not venue.sessions or rng.random() > 0.01:
            return None
        session = rng.choice(venue.sessions)
        marks = (rng.randint(0, session.out_seq + 1) for _ in range(4))
        grace_ms = rng.choice((0, 1, 1_000, 0xFFFF_FFFF))
        return c.Logout(session.session_id, 0, 0, rng.choice((0, 1, 1, 3, 4)), grace_ms, *marks)

    def _numbered(self, command: c.Command) -> c.Command:
        """Logins with message numbers; a refused request becomes another message of its session."""
        rng = self._rng
        msg_seq = rng.randint(0, 60)
        if isinstance(command, c.Login):
            options = rng.choice((0, 0, 0, 1))
            return msgspec.structs.replace(command, msg_seq=msg_seq, options=options)
        if isinstance(command, c.RefusedRequest):
            sign = (command.session_id, 0, 0, command.not_after_ns)
            return c.SessionMessage(*sign, rng.randint(0, 255), 5, msg_seq, 6, 44, b"D", b"x" * 64)
        return command

    def _identified(self, command: c.Command) -> c.Command:
        """Names and settings for what is opened; some grants become other commands about users."""
        rng = self._rng
        name = rng.choice((b"", b"DESK-1", b"DESK-2", b"n" * 32))
        match command:
            case ac.AddAccount():
                return msgspec.structs.replace(command, name=name)
            case ac.AddUser():
                return msgspec.structs.replace(command, names_of=rng.randint(0, 3))
            case ac.OpenSession():
                settled = {"version": rng.randint(0, 255), "settings": rng.randint(0, 9)}
                return msgspec.structs.replace(command, name=name, **settled)
            case ac.Grant():
                sign = (command.session_id, 0, 0, command.not_after_ns)
                some = rng.randint(0, 6)
                place, kind, options = rng.randint(0, 8), rng.randint(0, 6), rng.randint(0, 8)
                others = (
                    ac.SetUser(*sign, some, rng.randint(0, 6)),
                    ac.SetCredential(*sign, some, place, kind, b"salt", rng.randbytes(32)),
                    ac.SetCapacity(*sign, rng.choice((0, 9, 60, 1_000_000, 16_000_001))),
                    ac.SetSession(*sign, some, rng.randint(0, 6), options, 1, 2, 3, name),
                    ac.ForgetNames(*sign, some % 2, place % 2),
                )
                return rng.choice((command, *others))
            case _:
                return command

    def _id(self) -> bytes:
        rng = self._rng
        if rng.random() < 0.05:
            return rng.choice(ODD_IDS)
        self._count += 1
        back = rng.choice((0, 0, 0, 0, 0, 0, 0, 1, 2, 9, 90))
        return b"id-%d" % max(self._count - back, 1)

    def _asker(self, venue: Venue, session_id: int) -> int:
        rng, session = self._rng, venue.session(session_id)
        anybody = rng.randint(0, len(venue.sessions) + 1)
        if session and session.options & SessionOption.ASKS_FOR_OTHERS:
            return anybody
        return rng.choices((0, session_id, anybody), (20, 4, 1))[0]

    def _deadline(self, venue: Venue) -> int:
        if self._rng.random() < 0.8 or "named_deadline" not in self._parts:
            return 0
        return max(venue.numbers.last_timestamp + self._rng.choice((-5, 5, 10**6, 10**8)), 0)

    def _meant(self, venue: Venue, order: Order | None) -> c.Meant | None:
        """That order, or another one, by the id in force, by any id, or by its numbers."""
        rng = self._rng
        if venue.live and (order is None or rng.random() < 0.3):
            order = rng.choice(list(venue.live.values()))
        if order is None or rng.random() < 0.1:
            return rng.choice((None, c.Meant(self._id(), NameOption.ANY_NAME)))
        by_number = not order.name_slot or rng.random() < 0.2
        must_have = {}
        if rng.random() < 0.2:
            must_have = {
                "account_id": rng.choice((0, order.account_id, order.account_id, 1)),
                "instrument_id": rng.choice((0, order.instrument_id, order.instrument_id, 1)),
                "side": rng.choice((0, order.side, order.side, 1)),
                "capacity": rng.choice((0, order.capacity, order.capacity, ord("R"))),
            }
        if by_number:
            order_id = rng.choice((*(order.known_id,) * 9, order.order_id, 1))
            numbers = (order_id, order.session_id, order.user_ref_num)
            return c.Meant(b"", 0, *numbers, **must_have)
        stated_id = rng.choice((0, order.known_id, order.order_id, 1)) if must_have else 0
        options = rng.choice((0, NameOption.ANY_NAME))
        return c.Meant(order.client_order_id, options, stated_id, **must_have)
