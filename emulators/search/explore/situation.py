"""`Situation`: a point in a run from which a search starts, instead of from the beginning.

A situation is not a snapshot, because suspended functions cannot be copied. It is a recipe: the
configuration of a run, and the step or the time at which a schedule takes that run over.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from emulators.engine.scenarios.actions import Action
from emulators.engine.scenarios.schedule_options import ScheduleOptions
from emulators.engine.scenarios.takeover import TAKEOVER, MessageFilter, Takeover
from emulators.execution.runs.config import RunConfig
from emulators.support.base.errors import UsageError


@dataclass(frozen=True)
class Situation:
    """Where a search starts. Create one with `at_step` or `after_story`."""

    config: RunConfig
    """The run in steps that leads there. Its last action is the takeover."""
    description: str
    """A phrase that can follow "from" or "at", such as ``step 12``."""
    is_in_rounds: bool
    """Whether the run is synchronous there, so that the search can be synchronous too."""
    todos: tuple[str, ...] = ()
    """The unfinished parts of the exercise that the run has reached on its way there."""

    @classmethod
    def at_step(cls, config: RunConfig, step: int) -> Situation:
        """Return the situation after a step of a run, and after the user's actions at that step.

        Raises `UsageError` for a run that no schedule can continue.
        """
        if config.real_run is not None:
            raise UsageError("a search cannot continue a run in real processes")
        if config.separate:
            raise UsageError("a search cannot give each device its own copy of a variable")
        if config.attack is not None and config.attack.stays_open:
            # A story may end in the middle of a round, which a search in rounds has to finish.
            config = replace(config, attack=config.attack._replace(end=None))
        actions = [action for action in config.actions if action.step <= step]
        in_rounds = config.starts_in_rounds
        for action in actions:
            if action.kind == "swap":
                in_rounds = not in_rounds
            elif action.takeover is not None:
                in_rounds = action.takeover.in_rounds
        actions.append(Action(step, TAKEOVER, takeover=Takeover()))
        return cls(_with_actions(config, actions), f"step {step}", in_rounds)

    @classmethod
    def after_story(cls, config: RunConfig, drops: MessageFilter | None = None) -> Situation:
        """Return the situation at the end of a run that a story has directed.

        `drops` selects the messages that the story still drops there.
        """
        attack = config.attack
        assert attack is not None
        assert attack.end is not None
        # The story has seen everything that was due at its last tick.
        takeover = Takeover(time=attack.end + 1, story_drops=drops)
        endless_config = replace(config, attack=attack._replace(end=None))
        takeover_config = _with_actions(endless_config, [Action(0, TAKEOVER, takeover=takeover)])
        return cls(takeover_config, "the end of the story", config.starts_in_rounds)

    def build_run_config(self, schedule_options: ScheduleOptions, in_rounds: bool) -> RunConfig:
        """Return the configuration of a run that a search takes over at this situation.

        Both arguments apply only after the takeover: `schedule_options` sets the bounds and the
        allowed faults, and `in_rounds` makes the run synchronous.
        """
        return self.config.with_takeover(plan=schedule_options, in_rounds=in_rounds)

    def build_search_config(self, network_type: str) -> RunConfig:
        """Return the configuration for the options of a search: the program and its network."""
        return replace(
            self.config, type=network_type, actions=(), attack=None, plan=None, decisions=()
        )


def _with_actions(config: RunConfig, actions: list[Action]) -> RunConfig:
    """Return a copy of `config` that runs in steps and performs `actions`.

    The copy has no limit on steps, no checks and no stored violation, since those belong to the end
    of the original run.
    """
    return replace(
        config.for_stepping(),
        actions=tuple(actions),
        steps=None,
        checks=(),
        records_checks=False,
        finding=None,
    )
