"""Gymnasium environments in which an agent trades in a recorded day.

They require the extra `gym`. The reward is the change of the agent's wealth, with its position
valued at the midpoint of the recording without the agent. The agent cannot move that price.
"""

from abc import ABC, abstractmethod
from numbers import Real
from pathlib import Path
from typing import Final

import numpy as np
import numpy.typing as npt

try:
    import gymnasium
except ImportError as error:
    raise ImportError("oms.lab.gym requires Gymnasium: pip install 'quorate-venue[gym]'") from error

from oms._core.engine import Strategy
from oms.lab.backtest.episodes import Episodes
from oms.lab.backtest.recorded import RecordedDay
from oms.lab.market import Market

__all__ = ["ExecutionEnv", "MarketMakingEnv", "TradingEnv"]

Observation = npt.NDArray[np.float32]
Info = dict[str, object]
Source = RecordedDay | Path | str | None

TICKS_SCALE: Final = 10  # A distance of so many ticks is observed as 0.5.
LEVELS: Final = 5  # whose imbalance is observed
_MARKET_FEATURES: Final = 4
_MS: Final = 1_000_000
_NS: Final = 1_000_000_000


class TradingEnv[Action](gymnasium.Env[Observation, Action], ABC):
    """The base class of an environment. A subclass sets the two spaces, `act` and `observe`.

    Each episode plays its own fork of the day, from a random time that the seed determines. Pass
    `options={"start": seconds}` to `reset` to start that long after the first possible time.

    The reward of a step is the change of `profit`. Each `info` has `profit`, `position`, `time_ns`,
    and the counts `rejected` and `self_trades` of the `Strategy`. Quantities count lots of `s.lot`,
    and money follows the day's `terms`.

    Args:
        day: The result of `Market.day`, with its latency and fees, or a file for `Market.day`. The
            default is the generated recording. The environment does not change the day.
        step_ms: The simulated time between two actions, in milliseconds.
        episode_seconds: The length of an episode.

    Attributes:
        s: The `Strategy` object of the current episode.
        profit: The cash after fees plus the positions at the undisturbed midpoints, in currency.
        steps_left: The number of steps until the end of the episode.
        step_count: The number of steps of a complete episode.

    Raises:
        ValueError: A duration is not positive, or the episode is longer than the recording.
    """

    s: Strategy

    def __init__(
        self, day: Source = None, *, step_ms: float = 100, episode_seconds: float = 60
    ) -> None:
        if not 0 < step_ms * _MS <= episode_seconds * _NS or round(step_ms * _MS) == 0:
            raise ValueError(
                f"step_ms must be positive and at most the episode of {episode_seconds} s, "
                f"not {step_ms}"
            )
        self._step_ns = round(step_ms * _MS)
        self.step_count = round(episode_seconds * _NS) // self._step_ns
        self._episodes = Episodes(
            day if isinstance(day, RecordedDay) else Market.day(day),
            self.step_count * self._step_ns,
        )
        self.steps_left = 0
        self.profit = 0.0
        self._last_mid = 0.0

    @abstractmethod
    def act(self, action: Action) -> None:
        """Send the orders that the action stands for, through `self.s`."""

    @abstractmethod
    def observe(self) -> Observation:
        """Return the observation, which must be computed only from `self.s` and your own state."""

    def begin(self) -> None:
        """Reset the subclass's own state. It is called at the start of each episode."""

    def reward(self, gain: float) -> float:
        """Return the reward of a step in which `profit` has changed by `gain`."""
        return gain

    def is_done(self) -> bool:
        """Return whether the episode has terminated. Otherwise it is truncated at its end."""
        return False

    def observe_market(self) -> list[float]:
        """Return four values from -1 to 1 that describe the market. Call it once for each step.

        They are the spread, the change of the midpoint since the last call, and the imbalances of
        the best level and of the best five levels.
        """
        bid_prices, bids, ask_prices, asks = self.s.depth(LEVELS).tolist()
        if not bids[0] or not asks[0]:
            return [1.0, 0.0, _imbalance(bids[0], asks[0]), _imbalance(sum(bids), sum(asks))]
        mid = (bid_prices[0] + ask_prices[0]) / 2
        move, self._last_mid = mid - (self._last_mid or mid), mid
        return [
            _squashed(ask_prices[0] - bid_prices[0]), _squashed(move),
            _imbalance(bids[0], asks[0]), _imbalance(sum(bids), sum(asks)),
        ]  # fmt: skip

    def reset(
        self, *, seed: int | None = None, options: Info | None = None
    ) -> tuple[Observation, Info]:
        """Start an episode, and return the first observation and the `info`."""
        if unknown := [name for name in options or {} if name != "start"]:
            raise ValueError(f"reset has no option {unknown[0]!r}: the only option is 'start'")
        super().reset(seed=seed)
        latest_ns, start = self._episodes.latest_ns, (options or {}).get("start")
        if start is None:
            offset_ns = int(self.np_random.integers(latest_ns + 1))
        elif isinstance(start, Real) and 0 <= float(start) * _NS <= latest_ns:
            offset_ns = round(float(start) * _NS)
        else:
            raise ValueError(f"start must be 0 to {latest_ns // _NS} seconds, not {start!r}")
        self.s = self._episodes.begin(offset_ns)
        self.steps_left, self.profit, self._last_mid = self.step_count, 0.0, 0.0
        self.begin()
        return self.observe(), self._info()

    def step(self, action: Action) -> tuple[Observation, float, bool, bool, Info]:
        """Act, let `step_ms` pass, and return the result as Gymnasium defines it."""
        if not self.steps_left:
            raise gymnasium.error.ResetNeeded("call reset() to start an episode")
        self.steps_left -= 1
        self.act(action)
        self.s.step(ns=self._step_ns)
        before, self.profit = self.profit, self._episodes.profit()
        reward, is_done = self.reward(self.profit - before), self.is_done()
        result = self.observe(), reward, is_done, not (is_done or self.steps_left), self._info()
        if is_done:
            self.steps_left = 0
        return result

    def _info(self) -> Info:
        s = self.s
        return {
            "profit": self.profit, "position": s.position, "time_ns": s.time_ns,
            "rejected": s.rejected, "self_trades": s.self_trades,
        }  # fmt: skip


class MarketMakingEnv(TradingEnv[npt.NDArray[np.int64]]):
    """Quote a bid and an ask, earn the spread, and keep the position small.

    The action is a pair for the bid and the ask. 0 withdraws the quote, 1 joins the best price, and
    each higher value is one tick further away. The observation is that of `observe_market`,
    followed by the position as a fraction of `position_max`.

    Args:
        day: The recorded day, as for `TradingEnv`.
        qty: The quantity of each quote.
        position_max: No quote is sent that could take the position beyond this quantity.
        distances: The number of prices that a quote can have on each side.
        penalty: The cost of holding `position_max` for one step, in currency. It is subtracted from
            the reward, in proportion to the square of the position.
        step_ms: The simulated time between two actions, in milliseconds.
        episode_seconds: The length of an episode.
    """

    def __init__(
        self, day: Source = None, *, qty: int = 100, position_max: int = 1_000, distances: int = 5,
        penalty: float = 0.0, step_ms: float = 100, episode_seconds: float = 60,
    ) -> None:  # fmt: skip
        if not 1 <= qty <= position_max:
            raise ValueError(f"qty must be 1 to position_max ({position_max}), not {qty}")
        if distances < 1:
            raise ValueError(f"distances must be at least 1, not {distances}")
        super().__init__(day, step_ms=step_ms, episode_seconds=episode_seconds)
        self.action_space = gymnasium.spaces.MultiDiscrete([distances + 1] * 2)
        self.observation_space = gymnasium.spaces.Box(-1, 1, (_MARKET_FEATURES + 1,))
        self._qty, self._position_max = qty, position_max
        self._distances, self._penalty = distances, penalty
        self._bid = self._ask = 0

    def begin(self) -> None:
        self._bid = self._ask = 0

    def act(self, action: npt.NDArray[np.int64]) -> None:
        s, (below, above) = self.s, np.asarray(action).tolist()
        if not (0 <= below <= self._distances and 0 <= above <= self._distances):
            raise ValueError(
                f"the action must be two numbers from 0 to {self._distances}: {action}"
            )
        bid, ask, space = s.bid - below + 1, s.ask + above - 1, self._position_max - self._qty
        may_buy = below and bid > 0 and s.position <= space
        may_sell = above and s.ask and -s.position <= space
        self._bid = s.keep(self._bid, "BUY", bid, self._qty if may_buy else 0)
        self._ask = s.keep(self._ask, "SELL", ask, self._qty if may_sell else 0)

    def reward(self, gain: float) -> float:
        return gain - self._penalty * (self.s.position / self._position_max) ** 2

    def observe(self) -> Observation:
        # A quote can still be filled while its cancel is in flight, beyond `position_max`.
        held = min(max(self.s.position / self._position_max, -1), 1)
        return np.array([*self.observe_market(), held], np.float32)


class ExecutionEnv(TradingEnv[np.int64]):
    """Buy or sell a quantity within the episode at the best possible price.

    The action 0 waits, 1 joins the best price of the order's own side with `child_qty`, and 2 takes
    up to `child_qty` at the best opposite price. The observation is that of `observe_market`,
    followed by the fractions of the quantity and of the time that are left.

    When the time is over, the rest is sent as a market order. What even that cannot fill is charged
    `unfilled_bps` beyond the midpoint. The rewards of an episode add up to the gain against the
    undisturbed midpoint at its start, which is the negative implementation shortfall, in currency.

    Args:
        day: The recorded day, as for `TradingEnv`.
        side: "BUY" or "SELL".
        qty: The quantity to trade.
        child_qty: The largest quantity of one order before the end.
        unfilled_bps: The charge for a quantity that stays unfilled, in basis points of its value.
        step_ms: The simulated time between two actions, in milliseconds.
        episode_seconds: The length of an episode.
    """

    def __init__(
        self, day: Source = None, *, side: str = "BUY", qty: int = 1_000, child_qty: int = 100,
        unfilled_bps: float = 500, step_ms: float = 1_000, episode_seconds: float = 60,
    ) -> None:  # fmt: skip
        if side not in ("BUY", "SELL"):
            raise ValueError(f'side must be "BUY" or "SELL", not {side!r}')
        if qty < 1 or child_qty < 1:
            raise ValueError(f"qty and child_qty must be at least 1, not {qty} and {child_qty}")
        super().__init__(day, step_ms=step_ms, episode_seconds=episode_seconds)
        self.action_space = gymnasium.spaces.Discrete(3)
        self.observation_space = gymnasium.spaces.Box(-1, 1, (_MARKET_FEATURES + 2,))
        self._side, self._sign = side, 1 if side == "BUY" else -1
        self._qty, self._child_qty, self._unfilled_bps = qty, child_qty, unfilled_bps
        self._open: list[int] = []  # the orders that can still be filled
        self._quote = self._quote_price = 0
        self._value = 0.0  # of the complete quantity, at the undisturbed midpoint

    def begin(self) -> None:
        self._open, self._quote = [], 0
        self._value = self._episodes.value(self._qty)

    def act(self, action: np.int64) -> None:
        if action not in (0, 1, 2):
            raise ValueError(f"the action must be 0, 1 or 2, not {action!r}")
        s = self.s
        own, opposite = (s.bid, s.ask)[:: self._sign]
        if action == 1 and own == self._quote_price and s.left(self._quote):
            return
        s.cancel(self._quote)
        self._quote = 0
        self._open = [one for one in self._open if s.left(one)]
        qty = min(self._child_qty, self._left() - sum(map(s.left, self._open)))
        if action == 1 and own and qty > 0:
            self._quote, self._quote_price = self._send(own, qty, "DAY"), own
        elif action == 2 and opposite and qty > 0:
            self._send(opposite, qty, "IOC")

    def reward(self, gain: float) -> float:
        if not self.steps_left and self._left():
            gain += self._finish()
        before, self._value = self._value, self._episodes.value(self._qty)
        return gain - self._sign * (self._value - before)

    def is_done(self) -> bool:
        return not (self._left() and self.steps_left)

    def observe(self) -> Observation:
        left = [self._left() / self._qty, self.steps_left / self.step_count]
        return np.array([*self.observe_market(), *left], np.float32)

    def _left(self) -> int:
        return self._qty - self._sign * self.s.position

    def _send(self, price: int | None, qty: int, tif: str) -> int:
        send = self.s.buy if self._side == "BUY" else self.s.sell
        self._open.append(send(price, qty, tif=tif))
        return self._open[-1]

    def _finish(self) -> float:
        """Trade the rest, and return what that has gained."""
        self.s.cancel_all()
        self._episodes.wait_for_responses()
        if self._left():
            self._send(None, self._left(), "IOC")
            self._episodes.wait_for_responses()
        before, self.profit = self.profit, self._episodes.profit()
        charge = abs(self._episodes.value(self._left())) * self._unfilled_bps / 10_000
        return self.profit - before - charge


def _imbalance(buying: int, selling: int) -> float:
    return (buying - selling) / (buying + selling or 1)


def _squashed(ticks: float) -> float:
    return ticks / (abs(ticks) + TICKS_SCALE)


gymnasium.register("quorate/Execution-v0", "oms.lab.gym:ExecutionEnv")
gymnasium.register("quorate/MarketMaking-v0", "oms.lab.gym:MarketMakingEnv")
