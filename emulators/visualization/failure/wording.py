"""Wording of a failure where it is shown beside the headline and the lights, and is said once."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby

from msgspec.structs import replace

from emulators.base.device_names import capitalize_first, device_name
from emulators.base.outcomes import BAD
from emulators.visualization.description import (
    ERROR,
    NOBODY,
    EventRow,
    Failure,
    Part,
    Sentence,
    Step,
)
from emulators.visualization.narration.headline import NOTE_SEPARATOR
from emulators.visualization.sentences import (
    build_event_sentence,
    collect_device_names,
    to_plain_text,
)


def format_failure_heading(step: Step, failure: Failure) -> str:
    """Return what stands before the sentence of a failure: its name, unless one light is that."""
    violated = [light.title for light in step.lights if light.holds is False]
    is_named = violated == [failure.title] or failure.title == ERROR
    return "✗ " if is_named else f"✗ {failure.heading or failure.title}: "


def is_failure_step(step: Step) -> bool:
    """Return whether the failure of a run is the headline of a step: it is where it happens."""
    return step.failure is not None and step.failure.step == step.number


def label_printed_lines(step: Step) -> list[tuple[Part, str]]:
    """Return the output that a step shows with its failure: for each line, a label and its text."""
    if step.failure is None or not step.is_focused:
        return []
    names = collect_device_names(step.devices)
    lines = []
    for line in step.failure.printed:
        who = capitalize_first(device_name(line.device, names))
        verb = "prints" if line.step == step.number else f"printed in step {line.step}"
        lines.append((Part(f"{who} {verb}: ", line.device), line.text))
    return lines


def find_raising_device(step: Step) -> int:
    """Return the device whose line has raised the exception that a step shows, or `NOBODY`."""
    failure = step.failure if step.is_focused else None
    devices = failure.devices if failure and failure.title == ERROR else ()
    return next((index for index in devices if step.devices[index].place), NOBODY)


def promote_failure_to_headline(step: Step, rows: Sequence[EventRow] = ()) -> Step:
    """Return a step with its failure as the headline, if it happens there.

    The line above it then has what else the step has said, and the note on a person's actions.
    What the acting device logs in `rows` is left out where the failure repeats what it does.
    """
    failure = step.failure
    if failure is None or not is_failure_step(step):
        return step
    told = to_plain_text(step.sentence)
    is_repeated = to_plain_text(failure.sentence).startswith(told.partition(": ")[0])
    above: Sentence = () if step.is_rule else step.above
    if step.is_end:
        notes = [note for note in step.detail.split("; ") if note != failure.beyond]
        above = (Part(_capitalized("; ".join(notes))),) if any(notes) else ()
    elif step.key_moment is not None and step.key_moment.step == step.number:
        above = ()  # a key moment explains a step as if the algorithm had worked
    elif not is_repeated:
        above = step.sentence
    else:
        above = _without_logs(above, step, rows)
    return replace(
        step,
        sentence=(Part(format_failure_heading(step, failure)), *failure.sentence),
        above=above,
        detail=failure.beyond,
        is_rule=False,
        broadcast=None,
        key_moment=None,
        tone=BAD,
    )


def _without_logs(line: Sentence, step: Step, rows: Sequence[EventRow]) -> Sentence:
    own = (
        row for row in rows if (row.step, row.kind, row.device) == (step.number, "log", step.actor)
    )
    logs = {build_event_sentence(row, collect_device_names(step.devices)) for row in own}
    notes = (tuple(parts) for is_gap, parts in groupby(line, NOTE_SEPARATOR.__eq__) if not is_gap)
    return tuple(part for note in notes if note not in logs for part in (NOTE_SEPARATOR, *note))[1:]


def _capitalized(text: str) -> str:
    return text[:1].upper() + text[1:]
