"""`Rule`: something that a story does to each matching message, until it ends the rule."""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

from emulators.engine.events.model import Event
from emulators.support.base.source_locations import is_engine_file
from emulators.teaching.grading.stories.story_runner import SendHandler, StoryRunner

MessagePredicate = Callable[[Any], object]
"""A function that takes a message, and returns a true value to select it."""


class Rule:
    """A delivery rule of a story, as returned by `Stage.lose`, `Stage.hold`,
    `Stage.crash_after`, `Stage.set_latency` and `Stage.set_loss`.
    """

    def __init__(
        self,
        director: StoryRunner,
        which: MessagePredicate,
        hit: Callable[[Event], None],
        ending: str,
        rules: list[SendHandler] | None = None,
    ) -> None:
        """Put a rule into force, which calls `hit` for each message that `which` selects.

        `director` runs the story, and `ending` is the line in its report when the rule ends.
        `rules` is the runner's list to join, by default the one for faults.
        """
        self._runner = director
        self._selects = which
        self._action = hit
        self._end_text = ending
        self.events: list[Event] = []
        """The events in which the affected messages were sent. For `set_loss`, these include the
        messages that got through.
        """
        self._active_rules = director.rules if rules is None else rules
        self._active_rules.append(self._apply)

    def __bool__(self) -> bool:
        # Outside a condition or an `assert`, a story may write `if rule:` to tell it from None.
        if self._runner.is_in_condition or is_engine_file(sys._getframe(1).f_code.co_filename):
            raise TypeError("a rule is always true: did you mean its events, as in rule.events?")
        return True

    def end(self) -> None:
        """End the rule, and release any messages that it holds."""
        self.lift()
        self._runner.report_step(self._end_text)
        self._runner.step()

    def lift(self) -> None:
        """End the rule as `end` does, but without a line in the report, and without waiting."""
        self._runner.drop_filters.pop(self, None)
        if self._apply not in self._active_rules:
            return
        self._active_rules.remove(self._apply)
        # Another rule may be holding the same messages, so only a rule that holds may release.
        if self._action == self._runner.hold:
            for event in self.events:
                self._runner.release(event)

    def _apply(self, event: Event) -> bool:
        """Act on a message that is being sent if the rule selects it, and return whether it did."""
        if not self._selects(event.message):
            return False
        self.events.append(event)
        self._action(event)
        return True
