"""The channels of all accounts and instruments that this gateway follows.

Called by `venue.py`. The first request for a channel loads it, once for all requests that come
meanwhile. No timeout or rejection discards the events that were loaded. There is at most one
channel for each account and instrument, so the venue's capacities are the only limit.
A new order does not wait for a load, because its state follows from the account's new events.
"""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial

from oms.gateways.api.following.channel_load import ChannelLoad, wait_for_step
from oms.gateways.api.following.channels import (
    AccountContent,
    Channel,
    Content,
    GetNames,
    MarketContent,
)
from oms.gateways.api.following.live_orders import LiveOrders
from oms.gateways.api.names import Asker
from oms.gateways.api.nodes.followed_topic import Backlog, FollowedTopic
from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.nodes.reader import EventReader
from oms.gateways.api.nodes.requests import Requests
from oms.gateways.api.orders.cutoffs import Cutoff
from oms.gateways.api.schema.problems import SEE_LOG, Refusal
from oms.messages.rule_versions import RULES_GATEWAY_LISTS
from oms.runtime.process_log import Log, trace_of
from oms.wire.transport import topics


@dataclass(eq=False)
class _NewOrders:
    """The orders that an account has entered while `load` reads its earlier ones."""

    content: AccountContent
    load: asyncio.Task[None]


@dataclass(eq=False)
class ChannelTable:
    """See the module's header."""

    _reader: EventReader
    _requests: Requests
    _questions: Questions
    _live_orders: LiveOrders
    _names: GetNames
    _log: Log
    # By the name that clients use. `accounts`: the orders of loaded accounts, by account_id.
    _channels: dict[str, ChannelLoad] = field(default_factory=dict)
    accounts: dict[int, AccountContent] = field(default_factory=dict)
    # The accounts that were loaded for a user with only a role, before RULES_GATEWAY_LISTS.
    _unsurveyed: set[int] = field(default_factory=set)
    _surveys: dict[int, asyncio.Task[Refusal | None]] = field(default_factory=dict)
    _new_orders: dict[int, _NewOrders] = field(default_factory=dict)
    _backlog: Backlog = field(default_factory=Backlog)

    def start_day(self) -> None:
        """Drop what ended before yesterday, since a gateway that starts now has two days, too.

        Each account does so after its deferred events, in the same steps.
        """
        before_seq = self._reader.know_day(self._reader.event_seq)
        for load in self._channels.values():
            content, followed = load.channel.content, load.channel.followed
            if followed.is_live and isinstance(content, AccountContent):
                followed.after_held(partial(content.start_day, before_seq))

    def _lister(self, asker: Asker, account_id: int) -> int:
        """Return the session in which the log can list the account's orders, or 0 if none can."""
        names = self._names()
        if names.directory.rule_version >= RULES_GATEWAY_LISTS:
            return names.asking_session_id
        return asker.session_id if asker.is_granted(account_id) else 0

    def is_loaded_for(self, asker: Asker, account_id: int) -> bool:
        """Whether `accounts` has as much of the account's orders as this user can load."""
        is_lacking = account_id in self._unsurveyed and self._lister(asker, account_id)
        return account_id in self.accounts and not is_lacking

    def is_followed(self, account_id: int) -> bool:
        """Whether the account is loaded, or has entered an order here during its load."""
        return account_id in self.accounts or account_id in self._new_orders

    async def account(self, asker: Asker, account_id: int) -> Channel:
        """Return an account's channel, with as many of its orders as this user can load.

        The channel has every event that the gateway has read, for as long as the current task runs.
        """
        if self.is_loaded_for(asker, account_id):
            channel = self._channels[self._name_of(account_id)].channel
        else:
            channel = await self._load_account(asker, account_id)
        await channel.followed.use()
        if channel.is_over:
            raise Refusal("INTERNAL", SEE_LOG)
        return channel

    def follow_new_orders(self, asker: Asker, account_id: int) -> None:
        """Load an account in the background, and keep the orders that it enters until then."""
        channel = self._start_load(account_id).channel
        known = self._new_orders.get(account_id)
        if known is None:
            content = self._make_account(account_id, channel.name, self._names)
            channel.followed.tap = partial(content.hear, is_sent=False)
        elif known.load.done():
            content = known.content
        else:
            return
        load = asyncio.ensure_future(self._try_to_load(asker, account_id))
        self._new_orders[account_id] = _NewOrders(content, load)

    def new_orders(self, account_id: int) -> AccountContent | None:
        """Return the events since `follow_new_orders`, or None if the load has ended."""
        known = self._new_orders.get(account_id)
        return None if known is None else known.content

    async def wait_for_deferred(self, account_id: int) -> None:
        """Return when the account's subscribers have every event that the gateway has read."""
        if account_id in self.accounts:
            followed = self._reader.accounts[account_id]
            await followed.use()
            followed.release()

    def _name_of(self, account_id: int) -> str:
        return f"orders:{self._names().accounts[account_id]}"

    def _make_account(self, account_id: int, name: str, names: GetNames) -> AccountContent:
        return AccountContent(account_id, lambda: self._reader.day_seq, name, names)

    def _start_load(self, account_id: int) -> ChannelLoad:
        name, topic = self._name_of(account_id), topics.executions(account_id)
        make = partial(self._make_account, account_id)
        return self._load(name, topic, make, self._reader.accounts, account_id)

    async def _try_to_load(self, asker: Asker, account_id: int) -> None:
        with suppress(Refusal):  # The next request for the account continues the load.
            await self._load_account(asker, account_id)

    async def _load_account(self, asker: Asker, account_id: int) -> Channel:
        channel = await self._start_load(account_id).wait()
        while not self.is_loaded_for(asker, account_id):
            if account_id not in self._surveys:
                survey = self._survey(asker, account_id, channel)
                self._surveys[account_id] = asyncio.ensure_future(survey)
            await wait_for_step(self._surveys[account_id], channel)
        return channel

    async def _survey(self, asker: Asker, account_id: int, channel: Channel) -> Refusal | None:
        """Add the open orders that have no recent events, even if the request no longer waits."""
        assert isinstance(channel.content, AccountContent)
        states = channel.content.states
        try:
            await channel.followed.use()
            channel.followed.backlog = self._backlog
            channel.followed.count_open_orders = states.table.open.__len__
            if session_id := self._lister(asker, account_id):
                find_order = states.table.open.get
                await self._requests.learn_orders(session_id, account_id, states.learn, find_order)
                await self._live_orders.find_owners(states)
                self._unsurveyed.discard(account_id)
            else:
                await self._live_orders.find_old_orders(states)
                self._unsurveyed.add(account_id)
        except Refusal as refusal:
            return refusal
        except Exception as error:  # noqa: BLE001 - A fault ends only this channel.
            channel.followed.fail(error)
        finally:
            del self._surveys[account_id]
        if not channel.is_over:
            now = Cutoff(self._reader.event_seq, self._requests.log_ns())
            if account_id not in self.accounts:
                states.unseen = states.unseen.including(*channel.cutoff(now))
            self.accounts[account_id] = channel.content
            self._new_orders.pop(account_id, None)
            channel.followed.tap = None
        return None

    async def market(self, symbol: str, instrument_id: int) -> Channel:
        name, topic = f"market:{symbol}", topics.market_data(symbol)
        load = self._load(name, topic, MarketContent, self._reader.instruments, instrument_id)
        return await load.wait()

    def _load(
        self,
        name: str,
        topic: bytes,
        make: Callable[[str, GetNames], Content],
        followed: dict[int, FollowedTopic],
        number: int,
    ) -> ChannelLoad:
        """Return a channel's load. A new channel joins the reader's `followed` under `number`."""
        if name not in self._channels:
            content = partial(make, name, self._names)
            channel = Channel(name, topic.decode(), content, self._questions.past)
            channel.followed.fail = partial(self._drop_failed, channel, followed, number)
            followed[number] = channel.followed
            self._channels[name] = ChannelLoad(channel)
        return self._channels[name]

    def _drop_failed(
        self, channel: Channel, followed: dict[int, FollowedTopic], number: int, error: Exception
    ) -> None:
        """The gateway failed at an event: end the channel. The next request loads a new one."""
        self._log.error("channel_fault", channel=channel.name, trace=trace_of(error))
        if channel.is_over:
            return
        del followed[number]
        self._channels.pop(channel.name, None)
        if followed is self._reader.accounts:
            self.accounts.pop(number, None)
            self._new_orders.pop(number, None)
            self._unsurveyed.discard(number)
        channel.fail()
