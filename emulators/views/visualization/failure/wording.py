"""Words a failure for the views, so that its headline, aside and indicator say nothing twice.

The HTML player repeats some of these functions in web/player/src/headline.ts.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from emulators.support.base.device_names import capitalize_first, device_name
from emulators.support.base.outcomes import BAD, SIGNS
from emulators.views.visualization.description import (
    ERROR,
    NOBODY,
    EventRow,
    Failure,
    Part,
    Sentence,
    Step,
)
from emulators.views.visualization.narration.headline import join_notes, split_notes
from emulators.views.visualization.sentences import (
    build_event_sentence,
    collect_device_names,
    to_plain_text,
)

FAILURE_SIGN = f"{SIGNS[BAD]} "
"""What stands before the sentence of a failure."""


def is_failure_step(step: Step) -> bool:
    """Return whether the run's failure happens at a step, and so is its headline."""
    return step.failure is not None and step.failure.step == step.number


def label_printed_lines(step: Step) -> list[tuple[Part, str]]:
    """Return the output that a step shows with its failure: for each line, a label and its text."""
    if step.failure is None or not step.is_focused:
        return []
    names = collect_device_names(step.devices)
    lines = []
    for line in step.failure.printed:
        name = capitalize_first(device_name(line.device, names))
        verb = "prints" if line.step == step.number else f"printed in step {line.step}"
        lines.append((Part(f"{name} {verb}: ", line.device), line.text))
    return lines


def find_raising_device(step: Step) -> int:
    """Return the device whose line has raised the exception that a step shows, or `NOBODY`."""
    if not step.is_focused or step.failure is None or step.failure.title != ERROR:
        return NOBODY
    for index in step.failure.devices:
        if step.devices[index].place is not None:
            return index
    return NOBODY


def promote_failure_to_headline(step: Step, rows: Sequence[EventRow] = ()) -> Step:
    """Return a step with its failure as the headline, if the failure happens there.

    `rows` are the events of the run. They serve to drop log lines that would repeat the failure.
    """
    failure = step.failure
    if failure is None or not is_failure_step(step):
        return step
    return replace(
        step,
        sentence=(Part(FAILURE_SIGN), *failure.sentence),
        above=_choose_aside(step, failure, rows),
        detail=failure.beyond,
        broadcast=None,
        key_moment=None,
        tone=BAD,
    )


def _choose_aside(step: Step, failure: Failure, rows: Sequence[EventRow]) -> Sentence:
    """Return the line above a failure's headline: whatever else its step has to say."""
    if step.is_end:
        all_notes = step.detail.split("; ")
        notes = [note for note in all_notes if capitalize_first(note) != failure.beyond]
        if not any(notes):
            return ()
        return (Part(capitalize_first("; ".join(notes))),)
    if step.is_key_moment and step.key_moment and step.key_moment.lecture_sentence:
        return ()  # A key moment explains a step as if the algorithm had worked.

    headline_without_reason, _, _ = to_plain_text(step.sentence).partition(": ")
    if not to_plain_text(failure.sentence).startswith(headline_without_reason):
        return step.sentence  # The failure does not repeat it, so it moves up into the aside.
    return _remove_log_notes(step, rows)


def _remove_log_notes(step: Step, rows: Sequence[EventRow]) -> Sentence:
    """Return the aside of a step without the lines that the acting device has logged in it."""
    names = collect_device_names(step.devices)
    log_notes = {
        build_event_sentence(row, names)
        for row in rows
        if row.step == step.number and row.kind == "log" and row.device == step.actor
    }
    return join_notes(note for note in split_notes(step.above) if note not in log_notes)
