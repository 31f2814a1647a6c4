"""Reads accounts, and provides their orders and channels, for the routes and streams.

An account's state comes from a node, and its orders from the events that the gateway follows. A
user learns nothing of an account for which it has no right, not even whether it exists.
"""

from collections.abc import Callable

from oms.gateways.api import access, describe
from oms.gateways.api.following.channel_table import ChannelTable
from oms.gateways.api.following.channels import Channel
from oms.gateways.api.names import Asker, Names
from oms.gateways.api.nodes.questions import Questions
from oms.gateways.api.orders.order_states import OrderStates
from oms.gateways.api.schema import contract as c


class AccountQueries:
    """The queries of one gateway. Every method can raise a Refusal."""

    def __init__(
        self, *, names: Callable[[], Names], channels: ChannelTable, questions: Questions
    ) -> None:
        self._names = names
        self._channels = channels
        self._questions = questions

    def id_of(self, asker: Asker, name: str | None, *, reads: bool = True) -> int:
        """The id of an account that the user may read, or (`reads` False) has any right for, as the
        log checks the exact one. Without a name: the user's only account.
        """
        return access.checked_account(self._names(), asker, name, reads=reads)

    async def read(self, account_id: int, min_seq: int) -> c.Account:
        found, seq = await self._questions.account(account_id, min_seq)
        return describe.account(found, self._names(), seq)

    async def states(self, asker: Asker, account: str | None) -> OrderStates:
        return await self.orders_of(asker, self.id_of(asker, account))

    async def orders_of(self, asker: Asker, account_id: int) -> OrderStates:
        await self._channels.account(asker, account_id)
        return self._channels.accounts[account_id].states

    async def channel(self, asker: Asker, account: str | None) -> Channel:
        return await self._channels.account(asker, self.id_of(asker, account))
