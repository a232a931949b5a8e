"""Finds the next step that is a key moment, or that shows a word such as ``leader``.

A step shows a device as it is when it next stops. The real run has not come that far yet, so the
search reads the steps of a copy that runs ahead.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import closing
from functools import partial
from itertools import pairwise, repeat

from emulators.engine.events.message_selectors import MessageRule, label_starts_with
from emulators.engine.stand_ins.output_capture import suppress_output
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.stepping.breakpoints import (
    CONDITION_EXAMPLES,
    CONDITION_NAMES,
    parse_annotation_name,
)
from emulators.execution.runs.stepping.stepper import Stepper
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.views.visualization.annotations import describe_annotation_value
from emulators.views.visualization.description import EventRow, Mark, Step
from emulators.views.visualization.lookahead import Lookahead, NoChange
from emulators.views.visualization.narration.narrator import Narrator

_MAX_STEPS = 3000
"""The search gives up after this many steps, because a live run may never end."""
_MAX_STEPS_TO_ANNOTATION = 100
"""How long after a message such as "Token" an annotation of that name may still appear."""
_STEPS_PER_YIELD = 20
_KEY_MOMENT = "key moment"


def seek_annotation(
    config: RunConfig, stepper: Stepper, word: str, messages: MessageRule | None = None
) -> Iterator[int | None]:
    """Search for the next step that changes the annotation `word`, and yield its number last.

    One of the `messages` counts too if the word is capitalized, or names no annotation.
    None is yielded for each step on the way, so that the caller can show progress or cancel.
    Raises `UsageError` if there is no such step.
    """
    if word.lower() == _KEY_MOMENT:
        yield from seek_key_moment(config, stepper)
        return

    changing_words: dict[str, str] = {}
    known_words: set[str] = set()
    step_count = 0
    is_annotation = False
    message_step = None
    steps = iter_coming_steps(config, stepper, with_current=True)
    for (previous, _), (step, rows) in pairwise(steps):
        changing_words |= find_changed_annotations(step)
        # A change stays highlighted for the rest of its broadcast.
        is_repeated = step.broadcast and _list_values(previous, word) == _list_values(step, word)
        is_change = changes_annotation(step, word) and not is_repeated
        is_message = messages is not None and shows_message(step, rows, messages)
        if is_change or (is_message and word[0].isupper()):
            yield step.number
            return
        annotations = [annotation for device in step.devices for annotation in device.marks]
        known_words.update(map(_get_search_word, annotations))
        is_annotation |= any(_is_called(annotation, word) for annotation in annotations)
        if message_step is None and is_message:
            message_step = step.number
        if (
            message_step
            and not is_annotation
            and step.number > message_step + _MAX_STEPS_TO_ANNOTATION
        ):
            break
        if step.event >= 0:
            known_words.add(rows[step.event].type)
        step_count += 1
        yield None

    if message_step is not None and not is_annotation:
        yield message_step
        return
    scope = f"in the next {step_count:,} steps" if step_count == _MAX_STEPS else "from here on"
    advice = _advise_on_failed_search(word, known_words, changing_words)
    if word[0].isupper():
        raise UsageError(f"no message or annotation is called {word!r} {scope}; {advice}")
    raise UsageError(f"no device gets a role or annotation {word!r} {scope}; {advice}")


def _advise_on_failed_search(
    word: str, known_words: Collection[str], changing_words: Iterable[str]
) -> str:
    """Say why the search for a word has found nothing, or what to search for instead.

    `known_words` are all annotations and message types that the search has seen, and
    `changing_words` are the annotations that have changed.
    """
    if word in known_words:
        return "it does not change"
    if suggestion := closest_match(word, [*known_words, "failure", *CONDITION_NAMES], cutoff=0.75):
        return f"did you mean {suggestion}?"
    alternatives = [candidate for candidate in changing_words if parse_annotation_name(candidate)]
    if alternatives:
        return f"try {', '.join(alternatives)}"
    return f"write a condition, {CONDITION_EXAMPLES}"


def iter_coming_steps(
    config: RunConfig, stepper: Stepper, with_current: bool = False
) -> Iterator[tuple[Step, Sequence[EventRow]]]:
    """Yield each step after the current one, with the events so far, without advancing the run."""
    first_number = stepper.position if with_current else stepper.position + 1
    with closing(Lookahead()) as lookahead:
        for number in range(first_number, stepper.position + _MAX_STEPS + 1):
            step = lookahead.describe_step(config, stepper, number, hurried=True)
            if step.number < number:  # The run has ended.
                return
            yield step, lookahead.rows


def seek_key_moment(
    config: RunConfig, stepper: Stepper, fallback: Iterable[int | None] | None = None
) -> Iterator[int | None]:
    """Yield None for each step that is passed, and then the number of the next key moment.

    Raises `NoChange` if there is none. With a `fallback`, other steps will do: a run that has no
    earlier key moment either is searched with that, and any other goes on to where it ends or comes
    to rest. No step is described, so this is much faster than other searches.
    """
    picture = config.declared_lecture.picture
    narrator = Narrator()
    narrator.is_wanted = lambda number: False
    with suppress_output():
        copy = stepper.new_emulator(narrator)
        narrator.watch(copy, picture)
        if any(action.step == 0 for action in stepper.branch.actions):
            narrator.apply_initial_actions(partial(copy.advance, 0, once=True))
    copy.stop_condition = lambda: copy.is_idle
    try:
        is_over = False
        while not is_over and not (copy.is_live and copy.steps >= stepper.position + _MAX_STEPS):
            with suppress_output():
                was_idle = copy.is_idle and copy.steps >= stepper.position
                next_step = copy.steps + 1
                copy.advance(copy.steps + _STEPS_PER_YIELD)
                # Devices that only count time never wait for the user. They pause again and again.
                is_at_rest = was_idle and copy.is_idle and copy.steps == next_step
                is_in_fault = copy.is_idle and not copy.is_live and copy.steps > stepper.position
                is_over = copy.ended or copy.is_waiting or is_at_rest or is_in_fault
                if is_over:
                    with copy.watchdog:
                        narrator.describe_pending_steps()
            number = narrator.key_moments.find_next_step(stepper.position)
            if number is not None and number < narrator.key_moments.first_open_step:
                yield number
                return
            yield from repeat(None, _STEPS_PER_YIELD)
        last_step = copy.steps + 1 if copy.ended else copy.steps
    finally:
        with suppress_output():
            copy.close()
        narrator.stop_tracing()

    if narrator.key_moments.is_empty:
        yield from fallback or ()
    if not is_over:
        raise NoChange(f"No key moment in the next {_MAX_STEPS:,} steps")
    if fallback is not None:
        yield last_step
    elif copy.is_open:
        raise NoChange("No further key moment until you act")
    else:
        raise NoChange("There is no further key moment")


# -- what a search word matches


def find_changed_annotations(step: Step) -> dict[str, str]:
    """Return the search words for the annotations that a step changes, each with an explanation."""
    explanations = {}
    for device in step.devices:
        for annotation in device.marks:
            if annotation.changed:
                explanations[_get_search_word(annotation)] = _explain_change(annotation)
    if step.is_key_moment:
        explanations[_KEY_MOMENT] = "the next key moment"
    return explanations


def _explain_change(annotation: Mark) -> str:
    if annotation.kind == "role":
        return f"a device becomes {annotation.text}"
    if annotation.kind == "holds":
        return f"a device acquires “{annotation.name}”"
    return f"“{annotation.name}” changes at a device"


def changes_annotation(step: Step, words: str) -> bool:
    """Return whether a step changes what words such as ``leader`` or ``term 3`` name."""
    if words.lower() == _KEY_MOMENT:
        return _KEY_MOMENT in find_changed_annotations(step)
    annotations = (mark for device in step.devices for mark in device.marks if mark.changed)
    return any(_is_called(annotation, words) for annotation in annotations)


def shows_message(step: Step, rows: Sequence[EventRow], messages: MessageRule) -> bool:
    """Return whether a step sends or receives one of these messages."""
    if step.event < 0:
        return False
    event = rows[step.event]
    return bool(event.type) and messages.matches(
        event.type, event.text, event.source, event.destination
    )


def _list_values(step: Step, words: str) -> list[str]:
    annotations = step.devices[step.actor].marks
    return [describe_annotation_value(mark) for mark in annotations if _is_called(mark, words)]


def _is_called(annotation: Mark, words: str) -> bool:
    if annotation.kind == "role":
        return label_starts_with(annotation.text, words)
    label = f"{annotation.name} {describe_annotation_value(annotation)}"
    return label_starts_with(words, annotation.name) and label_starts_with(label, words)


def _get_search_word(annotation: Mark) -> str:
    """Return what a user types to search for an annotation: a role's text, or else its name."""
    word = annotation.text if annotation.kind == "role" else annotation.name
    return word.lower()
