"""The Gymnasium environments keep Gymnasium's contract, and their rewards cannot be gamed."""

import gymnasium
import numpy as np
import pytest
from gymnasium.utils.env_checker import check_env

from oms.errors import InvalidArgument
from oms.lab import Market
from oms.lab.gym import ExecutionEnv, MarketMakingEnv, TradingEnv

# The midpoint is 100.05, and from second 5 on 100.07. A seller takes the best bid in second 3.
LINES = """\
34200,1,1,1000,1000000,1
34200,1,2,100,1001000,-1
34200,1,3,200,1005000,-1
34203.5,4,1,30,1000000,1
34205,1,4,100,1000400,1
34230,1,5,100,990000,1
"""


@pytest.fixture(scope="module")
def day():
    return Market.day(latency_ms=0.5, maker_bps=-0.2, taker_bps=0.3)


@pytest.fixture
def small(tmp_path):
    path = tmp_path / "ACME_2012-06-21_34200000_34230000_message_50.csv"
    path.write_text(LINES)
    return Market.day(path)


def episode(env, choose, **reset):
    steps, is_over = [env.reset(**reset)], False
    while not is_over:
        steps.append(env.step(choose(len(steps))))
        assert steps[-1][0] in env.observation_space
        is_over = steps[-1][2] or steps[-1][3]
    return sum(one[1] for one in steps[1:]), steps


@pytest.mark.parametrize("name", ["quorate/Execution-v0", "quorate/MarketMaking-v0"])
def test_check_env(day, name):
    check_env(gymnasium.make(name, day=day).unwrapped)


def test_an_episode_does_not_depend_on_earlier_ones(day):
    def played(env):
        total, steps = episode(env, lambda step: np.array([1 + step % 2, 1]), seed=5)
        return total, [one[-1] for one in steps]

    used = MarketMakingEnv(day, episode_seconds=20)
    starts = {used.reset(seed=seed)[1]["time_ns"] for seed in range(8)}
    total, infos = played(used)
    assert (total, infos) == played(MarketMakingEnv(day, episode_seconds=20))
    assert len(starts) == 8
    assert len(infos) == 201
    assert total == pytest.approx(infos[-1]["profit"])
    assert total != 0
    assert infos[-1]["rejected"] == 0
    with pytest.raises(gymnasium.error.ResetNeeded):
        used.step(np.array([0, 0]))


def test_lifting_the_price_in_the_last_step_is_a_loss(small):
    class Lifts(TradingEnv):
        observation_space = gymnasium.spaces.Box(-1, 1, (4,))

        def act(self, action):
            if action:
                self.s.buy(10_050, 200)
                self.s.buy(10_049, 1)

        def observe(self):
            return np.array(self.observe_market(), np.float32)

    env = Lifts(small, step_ms=1_000, episode_seconds=10)
    total, _ = episode(env, lambda step: step == 10, options={"start": 1})
    assert total == pytest.approx(200 * 100.07 - 100 * 100.10 - 100 * 100.50)


@pytest.mark.parametrize(
    ("qty", "action", "cost"),
    [
        (100, 2, 100 * 0.05),  # It takes the offer at once.
        (200, 0, 100 * 0.05 + 100 * 0.45),  # The market order at the end takes two levels.
        (400, 0, 100 * 0.05 + 200 * 0.45 + 100 * 0.02 + 100 * 100.07 * 0.05),  # 100 stay unfilled.
    ],
)
def test_the_rewards_of_an_execution_add_up_to_its_shortfall(small, qty, action, cost):
    env = ExecutionEnv(small, qty=qty, episode_seconds=10)
    total, steps = episode(env, lambda _: action, options={"start": 1})
    assert total == pytest.approx(-cost)
    assert steps[-1][2:4] == (True, False)


@pytest.mark.parametrize("side", ["BUY", "SELL"])
def test_an_execution_trades_exactly_its_quantity_despite_the_latency(side):
    env = ExecutionEnv(Market.day(latency_ms=150), side=side, qty=250, step_ms=100)
    for seed in range(5):
        env.action_space.seed(seed)
        _, steps = episode(env, lambda _: env.action_space.sample(), seed=seed)
        assert steps[-1][-1]["position"] == (250 if side == "BUY" else -250), f"seed {seed}"


def test_invalid_arguments(small):
    with pytest.raises(ValueError, match="longer than the recording"):
        MarketMakingEnv(small, episode_seconds=31)
    with pytest.raises(ValueError, match="step_ms"):
        MarketMakingEnv(small, step_ms=0)
    env = ExecutionEnv(small, episode_seconds=10)
    with pytest.raises(ValueError, match="start must be"):
        env.reset(options={"start": 21})
    env.reset()
    with pytest.raises(ValueError, match="action"):
        env.step(3)


def test_reset_accepts_any_number_as_its_start_and_no_other_option():
    env = MarketMakingEnv(episode_seconds=1)
    times = [env.reset(options={"start": one})[1]["time_ns"] for one in (3, np.int32(3), 3.0)]
    assert len(set(times)) == 1
    with pytest.raises(ValueError, match="reset has no option 'strat'"):
        env.reset(options={"strat": 3})
    with pytest.raises(ValueError, match="distances must be at least 1"):
        MarketMakingEnv(distances=0)


def test_wrong_data_yields_no_environment(tmp_path):
    path = tmp_path / "messages.csv"
    path.write_text(LINES + "34210,1,6,100,980000,1\n")
    with pytest.raises(InvalidArgument, match="unsorted: "):
        MarketMakingEnv(path, episode_seconds=5)
