"""Search for marks in the coming steps: conditions that are a word, such as ``leader``.

A step shows a device as it is when it next stops, so these are read from a copy of the run.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing

from emulators.base.usage_error import UsageError, closest_match
from emulators.runs.config import RunConfig
from emulators.runs.stepping.breakpoints import CONDITION_EXAMPLES, CONDITION_NAMES, parse_mark_name
from emulators.runs.stepping.stepper import Stepper
from emulators.visualization.description import EventRow, Mark, Step
from emulators.visualization.lookahead import Lookahead

_MOST_STEPS = 3000
"""Steps in which a mark is sought, since a live run may have no end."""
_KEY_MOMENT = "key moment"
_MEANINGS = {"role": "a device becomes {}", "holds": "a device acquires “{}”"}


def _word(mark: Mark) -> str:
    return mark.text if mark.kind == "role" else mark.name


def find_changed_marks(step: Step) -> dict[str, str]:
    """Return the words of the roles and marks that a step changes, each with what it means."""
    words = {
        _word(mark).lower(): _MEANINGS.get(mark.kind, "“{}” changes at a device").format(
            _word(mark)
        )
        for device in step.devices
        for mark in device.marks
        if mark.changed
    }
    if step.key_moment is not None and step.key_moment.step == step.number:
        words[_KEY_MOMENT] = "the next key moment of the lecture"
    return words


def iter_coming_steps(
    config: RunConfig, stepper: Stepper
) -> Iterator[tuple[Step, Sequence[EventRow]]]:
    """Yield the steps after the present one, each with the events so far. The run stays."""
    with closing(Lookahead()) as lookahead:
        for number in range(stepper.position + 1, stepper.position + 1 + _MOST_STEPS):
            step = lookahead.describe_step(config, stepper, number, hurried=True)
            if step.number < number:
                return
            yield step, lookahead.rows


def seek_mark(config: RunConfig, stepper: Stepper, word: str) -> Iterator[int | None]:
    """Yield None for each step that is passed, then the number of the first that changes a mark.

    Raises `UsageError` if there is none.
    """
    seen: dict[str, str] = {}
    known: set[str] = set()
    count = 0
    for step, rows in iter_coming_steps(config, stepper):
        seen |= find_changed_marks(step)
        if word in seen:
            yield step.number
            return
        known |= {_word(mark).lower() for device in step.devices for mark in device.marks}
        known |= {rows[step.event].type} if step.event >= 0 else set()
        count += 1
        yield None
    reach = f"in the next {count:,} steps" if count == _MOST_STEPS else "from here on"
    if word == _KEY_MOMENT:
        raise UsageError(f"there is no key moment {reach}")
    words = [other for other in seen if parse_mark_name(other)]
    if word in known:
        advice = "it does not change"
    elif hint := closest_match(word, [*known, "failure", *CONDITION_NAMES], 0.75):
        advice = f"did you mean {hint}?"
    else:
        advice = f"try {', '.join(words)}" if words else f"write a condition, {CONDITION_EXAMPLES}"
    raise UsageError(f"no device gets a role or annotation {word!r} {reach}; {advice}")
