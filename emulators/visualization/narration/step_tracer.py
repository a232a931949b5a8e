"""The tracer of a run that is being described. It is awake only around the steps that are shown."""

from __future__ import annotations

from collections.abc import Callable

from emulators.explanation.effects import Effects
from emulators.explanation.tracer import Tracer

_EXECUTIONS_PER_STEP = 1_000
"""Each step allows this many more, so that a long computation does not slow down the stepping."""
_MAX_ALLOWANCE = 20_000
"""Steps in a row can save up to this many executions, since their work comes after the last one."""
_MAX_HISTORY = 10_000
_MAX_CALL_DEPTH = 50
"""An endless recursion has to reach Python's limit in the program's code, and not in a hook."""


class StepTracer(Tracer):
    """A tracer that falls asleep instead of ending the run, and keeps only the recent history."""

    def __init__(self) -> None:
        super().__init__(())
        self.on_exhausted: Callable[[], None] = lambda: None
        """Called when it falls asleep in the middle of a step."""
        self.at_limit = self._give_up
        self.limit = _EXECUTIONS_PER_STEP
        self.max_depth = _MAX_CALL_DEPTH
        self._effects: tuple[int, Effects] | None = None
        self.sleep()

    @property
    def effects(self) -> Effects:
        """What the code of the program may do. A function can import a further file at any time."""
        if self._effects is None or self._effects[0] != len(self.functions):
            self._effects = len(self.functions), Effects(self.functions.values())
        return self._effects[1]

    def begin_step(self, is_wanted: bool) -> None:
        """Trace the program until the next step if that `is_wanted`, and otherwise sleep."""
        if not is_wanted:
            self.sleep()
            return
        count = len(self.executions)
        allowance = max(0, self.limit - count) + _EXECUTIONS_PER_STEP
        self.limit = count + min(allowance, _MAX_ALLOWANCE)
        self.wake()

    def trim(self) -> None:
        """Discard the history if it is long. Call this when no step needs it any more."""
        if len(self.executions) + len(self.happenings) > _MAX_HISTORY:
            self.limit -= len(self.executions)
            self.discard_past()

    def _give_up(self) -> None:
        self.sleep()
        self.on_exhausted()
