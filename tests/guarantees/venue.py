"""Applies the lines of a scenario to the engines, and passes commands and events to the checker.

A line that begins with `officer` is an administrator's line that Alice sends in an ACT, as the risk
officer of her own participant. The scenario of a run has it as a raw command.
"""

import msgspec

from oms._core.engine import Engine
from oms.messages import commands as c
from oms.messages.packing import pack_batch
from oms.reference.engine import Engine as ReferenceEngine
from tests.guarantees.checker import collateral
from tests.guarantees.checker.checks import Checker
from tests.guarantees.checker.record import Violation
from tests.properties import naive_corporate_actions
from tests.properties.comparison import Comparison, EngineDisagreement
from tests.properties.steps import Step
from tests.scenarios import world
from tests.scenarios.language import Numbering, parse
from tests.scenarios.play import Player
from tests.scenarios.raw_commands import print_raw

GATEWAY_SESSION, OFFICER_SESSION = 5, 6
APPOINTMENT = (
    f"admin opens session {GATEWAY_SESSION} for admin protocol=HTTP options=4",
    f"admin opens session {OFFICER_SESSION} for alice protocol=HTTP",
    "admin grants alice for venue RISK",
    f"raw {print_raw(c.Login(GATEWAY_SESSION, 1, world.GATEWAY))}",
)
DISAGREEMENT = "the engines disagree"


class Venue:
    def __init__(self, setup, *, state_every=0, observe=None, upgrades=False):
        """With `state_every`, both engines run, and their states are compared that often."""
        self.violations = []
        self.is_broken = self._has_collateral = False
        self._setup = setup
        self._both = None
        if state_every:
            self._both = Comparison(Engine, state_every=state_every, restore_every=state_every)
        self._engine = self._both.oracle if self._both else Engine()
        self._checker = Checker(world._admin_commands(setup), observe, upgrades=upgrades)
        self.record = self._checker.record
        self.record.rule_version = setup.venue.rule_version
        self._numbering = Numbering()
        self._now_ns = world.START_NS
        self._acts = 0
        self._lines = []
        for entry in world.opening_entries(setup):
            self._apply(entry)

    def play(self, line):
        if line.startswith("officer"):
            line = self._as_act(line)
        if self.is_broken:
            return
        self._lines.append(line)
        self._now_ns += world.STEP_NS
        command = None if line == "tick" else parse(line, self._numbering, self._now_ns)
        before = naive_corporate_actions.read_before(self._engine, command, self._now_ns)
        self._apply(pack_batch(self._now_ns, [command] if command else []))
        self.violations += self._checker.check(self._now_ns, command, self._engine.events())
        self._has_collateral |= bool(getattr(command, "short_collateral", 0))
        for account_id in self.record.accounts if self._has_collateral else ():
            self.violations += collateral.answered(self.record, self._engine.account(account_id))
        if before:
            found = naive_corporate_actions.differences(self._engine, command, before)
            self.violations += [Violation(f"queries: {kind}", detail) for kind, detail in found]

    def finish(self):
        """Compare the checker's positions with the engine's, so that a wrong record is noticed."""
        for account_id, account in self.record.accounts.items():
            position = sum(held.qty for held in self._engine.account(account_id).positions)
            if position != account.position:
                detail = f"account {account_id} has {position} instead of {account.position}"
                self.violations.append(Violation("the events do not explain a position", detail))

    def scenario(self):
        """The run as a scenario file, with the events that the checker has seen."""
        setup = self._setup
        parts = {"venue": setup.venue, "instrument AAPL": setup.instruments["AAPL"]}
        parts |= {f"account {name}": account for name, account in setup.accounts.items()}
        parts |= {f"session {name}": session for name, session in setup.sessions.items()}
        lines = [f"{name} {words}" for name, part in parts.items() if (words := _changes(part))]
        lines.append("hide top trade call directory applied system as was answered")
        lines += [" ".join(line.split()) for line in self._lines]
        return Player(ReferenceEngine() if self._both else Engine()).play("\n".join(lines))

    def _apply(self, entry):
        if self._both is None:
            self._engine.apply(self._engine.applied_index + 1, entry)
            return
        try:
            self._both.apply(Step(self._now_ns, raw=entry))
        except EngineDisagreement as error:
            self.violations.append(Violation(DISAGREEMENT, str(error)))
            self.is_broken = True

    def _as_act(self, line):
        if not self._acts:
            for step in APPOINTMENT:
                self.play(step)
        self._acts += 1
        self._lines.append(f"# {line}")
        command = parse(line.replace("officer", "admin"), Numbering(), self._now_ns)
        signature = (GATEWAY_SESSION, 1, self._acts, world.NOT_AFTER_NS)
        act = c.Act(*signature, (command,), OFFICER_SESSION, 0, 0, world.NOT_AFTER_NS)
        return f"raw {print_raw(act)}"


def _changes(part):
    defaults = type(part)()
    return " ".join(
        f"{name}={value}"
        for name, value in msgspec.structs.asdict(part).items()
        if value != getattr(defaults, name) or name == "rule_version"
    )
