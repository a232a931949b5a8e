"""Says where a moving run stops: at its goal, or at a breakpoint on the way."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, field

from emulators.engine.events.model import Event
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.execution.runs.stepping.breakpoints import BreakCondition
from emulators.execution.runs.stepping.shown_names import SoughtWords
from emulators.views.visualization.step_filter import StepFilter


@dataclass
class RunGoal:
    """Where the user has sent the run, and how fast it goes there. Most goals set few fields."""

    target: float = math.inf
    """The position at which to stop."""
    condition: BreakCondition | None = None
    """Stop after the first step at which this holds."""
    note_if_never_met: str = ""
    """What to tell the user if the run ends on the way to `condition` or `awaited_device`."""
    awaited_message: int = 0
    """Stop when the message with this number has been received. There is no message 0."""
    awaited_timeout: int | None = None
    """Stop when the device with this index times out. Each step up to there is shown."""
    awaited_device: int | None = None
    """Stop at the next step of this device. Its filter would also stop at the other end of each of
    its messages."""
    is_end_of_run: bool = False
    """Go on even where a live run is idle, until the run is over."""

    is_play: bool = False
    """Whether this is the Play button, the only goal that stops at breakpoints and bookmarks."""
    speed: float = 0.0
    """The number of steps per second, or 0 for as many as possible."""
    follows_clock: bool = False
    """Whether Play takes each step when the window's clock has reached its simulated time."""

    search: Iterator[int | None] | None = None
    """An unfinished search for `next_stop`. It yields None for each step that is not a stop."""
    searched_steps: int = 0
    next_stop: int = 0
    """The position that `search` has found."""
    step_filter: StepFilter = field(default_factory=StepFilter)
    """The filter that `search` applies, which is named to the user if no step passes it."""

    @property
    def is_awaiting_event(self) -> bool:
        """Whether the run stops at the receipt of a certain message, or at a certain timeout."""
        return bool(self.awaited_message) or self.awaited_timeout is not None

    @property
    def has_destination(self) -> bool:
        """Whether the run goes to a definite step, instead of on and on until it is stopped."""
        is_searching_for_target = self.search is not None and not self.is_play
        return self.target != math.inf or self.is_awaiting_event or is_searching_for_target

    @property
    def is_unconditional(self) -> bool:
        """Whether nothing that happens on the way can stop the run before its target."""
        has_condition = self.condition is not None or self.awaited_device is not None
        return not has_condition and not self.is_awaiting_event and not self.is_play


class BreakpointList:
    """The breakpoints that the user has set for Play.

    A breakpoint is a condition, or a word that names a device's annotation, such as ``leader``.
    A condition about a lasting state stops the run when it becomes true, but not while it stays
    true.
    """

    def __init__(self) -> None:
        self.sought_words: dict[str, SoughtWords] = {}
        self._conditions: dict[str, BreakCondition] = {}
        self._is_still_true: dict[str, bool] = {}
        """For the text of each condition: whether it is a state that held at the previous step."""

    @property
    def texts(self) -> tuple[str, ...]:
        """All breakpoints, as the window lists them."""
        return (*self._conditions, *self.sought_words)

    def add(self, condition: BreakCondition | SoughtWords) -> None:
        """Add a condition, or the words for an annotation or a message."""
        if isinstance(condition, BreakCondition):
            self._conditions[condition.text] = condition
        else:
            self.sought_words[condition.text] = condition

    def remove(self, text: str) -> None:
        """Remove the breakpoint with this text, if there is one."""
        self._conditions.pop(text, None)
        self.sought_words.pop(text, None)

    def arm(self, emulator: SteppingEmulator, last_event: Event | None) -> None:
        """Record which conditions are already true when the run starts to move.

        Otherwise, a breakpoint on a lasting state would stop the run again after its first step.
        """
        self._is_still_true = {
            text: not condition.depends_on_event and condition(emulator, last_event)
            for text, condition in self._conditions.items()
        }

    def find_hit(self, emulator: SteppingEmulator, event: Event) -> str | None:
        """Return the text of the first condition that has become true with an event, or None."""
        for text, condition in self._conditions.items():
            was_true = self._is_still_true.get(text, False)
            is_true = condition(emulator, event)
            # A lasting state stops the run only once. A condition on an event stops it each time.
            self._is_still_true[text] = is_true and not condition.depends_on_event
            if is_true and not was_true:
                return text
        return None
