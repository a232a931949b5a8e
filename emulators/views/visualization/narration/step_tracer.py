"""The tracer of a run that is being described. It is awake only around the steps that are shown."""

from __future__ import annotations

from collections.abc import Callable

from emulators.views.explanation.effects import EffectAnalysis, parse_functions
from emulators.views.explanation.tracing.tracer import Tracer
from emulators.views.visualization.narration.stack_frames import is_program_file_cached

_EXECUTIONS_PER_STEP = 1_000
"""Each step allows this many more, so that a long computation does not slow down the stepping."""
_EXECUTIONS_PER_RECEIPT = 5_000
"""A receipt allows more, because the reasons lie in what follows it."""
_MAX_ALLOWANCE = 20_000
"""Steps in a row can save up to this many executions, since their work comes after the last one."""
_MAX_HISTORY = 10_000
_MAX_CALL_DEPTH = 50
"""An endless recursion has to reach Python's limit in the program's code, and not in a hook."""


class StepTracer(Tracer):
    """A tracer that falls asleep instead of ending the run, and keeps only the recent history."""

    def __init__(self) -> None:
        super().__init__(about=())
        self.on_exhausted: Callable[[], None] = lambda: None
        """Called when it falls asleep in the middle of a step."""
        self.on_limit = self._give_up
        self.limit = _EXECUTIONS_PER_STEP
        self.max_depth = _MAX_CALL_DEPTH
        self._effects: EffectAnalysis | None = None
        self._analyzed_file_count = 0
        """How many traced files `_effects` covers."""
        self.class_files: list[str] = []
        """The files of the devices' classes and of their bases, from the subclass upward."""
        self.sleep()

    @property
    def effects(self) -> EffectAnalysis:
        """What the code of the program may do. A function can import a further file at any time."""
        if self._effects is None or self._analyzed_file_count != len(self.functions):
            # A base class that a lecture provides is not traced, but its methods can send.
            untraced_files = [
                parse_functions(file)
                for file in self.class_files
                if file not in self.functions and is_program_file_cached(file)
            ]
            self._effects = EffectAnalysis([*self.functions.values(), *untraced_files])
            self._analyzed_file_count = len(self.functions)
        return self._effects

    def begin_step(self, is_receipt: bool, continues_work: bool) -> None:
        """Trace the program until the next step, up to a limited number of executions.

        If the step `continues_work` on received messages, it also gets the executions that earlier
        steps have not used. Any other step does not, or its description would depend on how long
        the tracer has been awake.
        """
        if not continues_work and not is_receipt:  # A device may go on sending and never wait.
            self.trim()
        execution_count = len(self.executions)
        allowance = _EXECUTIONS_PER_RECEIPT if is_receipt else _EXECUTIONS_PER_STEP
        if continues_work:
            allowance += max(0, self.limit - execution_count)
        self.limit = execution_count + min(allowance, _MAX_ALLOWANCE)
        self.wake()

    def trim(self) -> None:
        """Discard the history if it is long. Call this when no step needs it any more."""
        if len(self.executions) + len(self.traced_events) > _MAX_HISTORY:
            self.limit -= len(self.executions)
            self.discard_past()

    def detach(self) -> None:
        """Stop for good, and let go of the run.

        The program's classes refer to their tracer, and caches keep those classes for a long time.
        """
        self.sleep()
        self.forget()
        self.run = None
        self.on_message_change = None
        self.on_exhausted = lambda: None

    def _give_up(self) -> None:
        """Fall asleep because a step has used up its executions, or has recursed too deeply."""
        self.sleep()
        self.on_exhausted()
