"""A venue of real nodes and gateways in the simulation's virtual time, which a life drives.

Each protocol has two gateways. The venue's own record of fills and open orders comes from a
separate engine that applies the committed log, so it does not depend on any gateway or replay.
"""

from collections import defaultdict
from collections.abc import Callable, Generator
from pathlib import Path
from typing import Any, Final, NamedTuple

import msgspec

from oms._core.engine import Engine
from oms.admin import Administrator
from oms.admin.operation import ApiSecrets
from oms.admin.requests import RequestRefused
from oms.admin.session import AdminSession
from oms.config import CapacityConfig, GatewaySettings, InstrumentConfig, VenueConfig, load
from oms.gateways.binary.main import Gateway as OuchGateway
from oms.gateways.fix.main import Gateway as FixGateway
from oms.gateways.grpc.hooks import NO_GRPC_HOOKS
from oms.gateways.grpc.trade_calls import Trades
from oms.gateways.http.main import Gateway as HttpGateway
from oms.local.new_venue import format_folder
from oms.local.venue_host import api_secrets_in
from oms.messages.enums import EventKind
from oms.messages.event_records import Event, unpack_events
from tests.simulation.cluster import Cluster
from tests.simulation.event_loop import VirtualLoop
from tests.simulation.member import SaidLog
from tests.simulation.network import End
from tests.simulation.node_clients import Asker
from tests.simulation.parties import LoopProcess, NodeProcess
from tests.simulation.world import MS, NEVER, SECOND

SYMBOL: Final = "OAK"
PASSWORD: Final = "SECRET12"
PATIENCE_NS: Final = 10 * SECOND
CONFIG: Final = VenueConfig(
    instruments=[InstrumentConfig(symbol=SYMBOL, reference_price="128.00", price_collar_bps=0)],
    participants=["NORTH"],
    accounts=[],
    users=[],
    capacity=CapacityConfig(
        orders_max=1_024, instruments_max=16, participants_max=16, accounts_max=16, users_max=16,
        sessions_max=64, positions_max=256, trades_max=1_024,
    ),
)  # fmt: skip

Amount = tuple[int, int]  # A quantity and its price.


class Booking(NamedTuple):
    """A fill or its bust. `logged_in` has the names of the sessions that were logged in then."""

    account_id: int
    match_id: int
    amount: Amount
    is_bust: bool
    day: int
    logged_in: set[str]


class ApiGateway(HttpGateway):
    """Also serves gRPC's call `Trade`, without the gRPC library, which needs real threads."""

    def make_service(self, directory: Any) -> Any:
        service = super().make_service(directory)
        self.trades = Trades(service.shared, service.streams, self.link, NO_GRPC_HOOKS)
        return service


class Gateway(LoopProcess):
    KINDS: Final = {"binary": OuchGateway, "fix": FixGateway, "http": ApiGateway}

    def __init__(self, venue: Venue, kind: str, settings: GatewaySettings) -> None:
        super().__init__(venue.seams, settings.name)
        self.kind = kind
        self.port = int(settings.listen.rpartition(":")[2])
        self._settings = settings

    def begin_in(self, loop: VirtualLoop) -> None:
        self.program = self.KINDS[self.kind](self._settings, SaidLog(self.world, self.name))
        self._task = loop.create_task(self.program.run())

    def is_idle(self, event_seq: int) -> bool:
        link = self.program.link
        windows = link._courier.windows.values()
        is_busy = link.events.asker.is_waiting or any(
            w.in_flight or not w.listener for w in windows
        )
        return link.events.has_delivered(event_seq) and not is_busy


class Operator(Asker):
    """The host of the clients and of the administrator, whose requests all go to the leader."""

    node_ids: Final = ["n1"]

    def __init__(self, venue: Venue, routers: dict[str, str], keys: Path) -> None:
        super().__init__(venue.seams, "operator", routers)
        self._venue = venue
        self._secrets = api_secrets_in(keys)
        self._session = AdminSession(
            self,
            monotonic_ns=venue.world.monotonic_ns,
            sleep=lambda seconds: venue.wait(int(seconds * SECOND)),
        )

    def work(self) -> Generator[int]:
        while True:
            yield NEVER

    def ask(self, _node_id: str, request: Any, answer: type, _timeout_s: float) -> Any:
        self._venue.until(self._venue.leader, "a leader")
        turns = super().ask(self._venue.leader().name, request)
        try:
            while True:
                next(turns)
                self._venue.wait(MS)
        except StopIteration as done:
            if not done.value:
                raise RequestRefused("the leader has not answered") from None
            return msgspec.msgpack.decode(done.value, type=answer)

    def session(self) -> AdminSession:
        return self._session

    def has_groups(self) -> bool:
        return False

    def time_zone(self) -> str:
        return "UTC"

    def api_secrets(self) -> ApiSecrets:
        return self._secrets

    def await_new_names(self) -> None:
        """A life waits once, after it has created all users."""


class Venue(Cluster):
    def start(self, root: Path, config: VenueConfig = CONFIG) -> None:
        self.draw = self.world.stream("life")
        self.day_starts_ns: list[int] = []
        self.fills: dict[int, dict[int, Amount]] = defaultdict(dict)  # By account and match.
        self.trading_dates: list[int] = []
        self.bookings: list[Booking] = []
        self.bustable: set[int] = set()
        self.engine = Engine()
        self.ends: list[End] = []  # These are the clients' ends of their connections.
        self._topic_seqs: dict[int, int] = {}
        others = ["fix", "fix", "http", "http"]
        folder = format_folder(root / "venue", config, gateway_count=2, others=others)
        for node in folder.venue.nodes:
            settings = folder.node_settings(node.node_id)
            self.nodes[node.node_id] = NodeProcess(self.seams, node.node_id, settings, self._apply)
        for gateway in folder.venue.gateways:
            settings = load(folder.gateway_settings(gateway.name), GatewaySettings)
            self.gateways[gateway.name] = Gateway(self, gateway.protocol, settings)
        routers = {node.node_id: node.router for node in folder.venue.nodes}
        self.operator = Operator(self, routers, Path(settings.keys))
        self.admin = Administrator(self.operator)
        names = self.seams.fabric.names
        names.update(dict.fromkeys(self.gateways, "gateway"), operator="admin")
        names.update({name: f"node-{name}" for name in self.nodes})
        self.seams.disk.settle()
        for process in (*self.nodes.values(), *self.gateways.values(), self.operator):
            process.start()
        self.await_health()

    def _apply(self, _node: str, log_index: int, _term: int, entry: bytes) -> None:
        if not entry or log_index <= self.engine.applied_index:
            return
        self.engine.apply(log_index, entry)
        for event in unpack_events(self.engine.events()):
            if event.topic_seq and event.kind < EventKind.TRADE:
                self._topic_seqs[event.account_id] = event.topic_seq
            if event.kind == EventKind.ORDER_EXECUTED:
                self.fills[event.account_id][event.match_id] = event.qty, event.price
                self._note_booking(event)
                self.bustable.add(event.match_id)
            elif event.kind == EventKind.TRADE_BUSTED:
                self._note_booking(event)
                del self.fills[event.account_id][event.match_id]
                self.bustable.discard(event.match_id)
            elif event.kind == EventKind.DAY_STARTED:
                self.day_starts_ns.append(event.timestamp_ns)
                self.trading_dates.append(event.order_id)
                self.bustable.clear()
            elif event.kind == EventKind.ORDER_REPLACED:
                self.done["replaced orders"] += 1
            elif event.kind == EventKind.ORDER_REJECTED:
                self.done["rejected orders"] += 1
            elif event.kind == EventKind.ORDER_CANCELED:
                self.done[f"cancels with the reason {chr(event.reason)}"] += 1

    def _note_booking(self, event: Event) -> None:
        sessions = self.engine.directory().sessions
        booking = Booking(
            account_id=event.account_id,
            match_id=event.match_id,
            amount=self.fills[event.account_id][event.match_id],
            is_bust=event.kind == EventKind.TRADE_BUSTED,
            day=self.day,
            logged_in={one.name.strip("\0 ") for one in sessions if one.is_logged_in},
        )
        self.bookings.append(booking)

    def bookings_of(self, user: str, start: int) -> list[Booking]:
        account_id = self._account_id(user)
        return [one for one in self.bookings[start:] if one.account_id == account_id]

    @property
    def day(self) -> int:
        return len(self.day_starts_ns)

    def record_of(self, user: str) -> tuple[list[Amount], list[Amount]]:
        """The open orders and the fills of a user's account."""
        directory = self.engine.directory()
        account_id = self._account_id(user)
        orders = [
            (order.leaves_qty, order.price)
            for session in directory.sessions
            if session.default_account_id == account_id
            for order in self.engine.session_orders(session.session_id)
        ]
        return orders, list(self.fills[account_id].values())

    def last_topic_seq(self, user: str) -> int:
        return self._topic_seqs.get(self._account_id(user), 0)

    def _account_id(self, user: str) -> int:
        accounts = self.engine.directory().accounts
        return next(one.account_id for one in accounts if one.firm.strip() == user)

    def settle(self) -> None:
        """Wait until no bytes are on their way, and every command is decided and reported."""

        def is_quiet() -> bool:
            self.ends = [end for end in self.ends if not (end.is_dead and end.peer.is_dead)]
            return not any(end.under_way or end.peer.under_way for end in self.ends) and all(
                gateway.is_idle(self.engine.event_seq) for gateway in self.gateways.values()
            )

        while True:
            self.until(is_quiet, "a quiet moment")
            self.wait(2 * MS)  # A gateway may not yet have read what has arrived.
            if is_quiet():
                return

    def wait(self, for_ns: int) -> None:
        self.world.run(self.world.now_ns + for_ns)
        assert not self.world.faults, self.world.faults

    def until(self, is_done: Callable[[], object], what: str) -> None:
        end_ns = self.world.now_ns + PATIENCE_NS
        while not is_done():
            assert self.world.now_ns < end_ns, f"timed out waiting for {what}"
            self.wait(MS)

    def await_health(self) -> None:
        def is_ready(gateway: Gateway) -> bool:
            program, leader = gateway.program, self.leader()
            view = program.link.events.leader
            is_current = leader and view.leader_id and view.term == leader.log.status().term
            return bool(program._listening and is_current)

        self.until(lambda: all(map(is_ready, self.gateways.values())), "the gateways")

    def any_gateway(self, kind: str) -> Gateway:
        return self.draw.choice([one for one in self.gateways.values() if one.kind == kind])


class Line:
    """A client's TCP connection to a random gateway. While it is deaf, arriving bytes are lost."""

    def __init__(self, venue: Venue, kind: str, receive: Callable[[bytes], None]) -> None:
        self.gateway = venue.any_gateway(kind)
        self.is_deaf = False
        self.arrived = bytearray()  # This includes the lost bytes.
        self._venue = venue
        self._receive = receive
        ends: list[End] = []
        venue.seams.network.connect(
            venue.operator, self.gateway.port, ends.append, lambda: None, has_heartbeat=False
        )
        venue.until(lambda: ends, f"a connection to {self.gateway.name}")
        self._end = ends[0]
        venue.ends += ends
        self._end.take = self._take

    @property
    def is_open(self) -> bool:
        return not self._end.is_closed

    def send(self, data: bytes) -> None:
        if data:
            self._end.send((data,))

    def close(self) -> None:
        self._end.close()

    def _take(self, item: tuple[bytes, ...]) -> bool:
        self.arrived += item[0]
        if self.is_deaf:
            self._venue.done["bytes lost in flight"] += len(item[0])
        else:
            self._receive(item[0])
        return True
