"""Formats the answer of a search: as the lines that ``explore`` prints, and as JSON."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.execution.properties.property_verdict import (
    PropertyVerdict,
    describe_exemptions,
    summarize_verdicts,
)
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.replay_hint import replay_hint_lines
from emulators.search.explore.answer import (
    HOLDS,
    REACHED,
    UNKNOWN,
    VIOLATED,
    Counterexample,
    ExploreAnswer,
)
from emulators.search.explore.counterexample.event_list import format_events
from emulators.support.base.device_names import capitalize_first, with_names
from emulators.support.base.errors import Failure
from emulators.support.base.outcomes import (
    GOOD,
    MAX_NAMED_HOLDING,
    count_properties,
    describe_holding_count,
    describe_holds,
    describe_nothing_to_check,
    describe_violated,
    format_cannot_tell,
    format_not_implemented,
)
from emulators.support.base.phrases import plural
from emulators.support.base.source_locations import SourceLocation
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import (
    add_fallback_line,
    format_failure_chain,
    has_chain,
)

_VIOLATION_HEADINGS = {"deadlock": "Deadlock", "no_failure": "Failed"}
_VIOLATION_NOUNS = {"deadlock": "deadlock", "no_failure": "failure"}
_REASON_NAMES_DEVICES = ("no_failure", "termination", "can_finish", "livelock")
"""The properties for which the reason of a violation begins with the devices concerned."""


def format_report(
    answer: ExploreAnswer, with_run: bool = True, in_full: bool = False
) -> Iterator[str]:
    """Yield the lines that come before the verdict: the counterexample, or else the bounds.

    With `with_run`, a counterexample is shown with its chain of causes, or with its events if it
    has no such chain. With `in_full`, the events are listed in either case, and an answer without a
    counterexample lists the verdict on every property.
    """
    example = answer.counterexample
    if example is not None:
        yield from _format_counterexample(answer.verdict, example, with_run, in_full)
        return

    reasons = answer.because
    if answer.verdict == UNKNOWN:
        reasons = reasons[1:]  # The verdict line gives the first reason.
        if answer.unchecked_end_properties:
            holding = [judgement for judgement in answer.judgements if judgement.tone == GOOD]
            yield _format_summary(answer, holding, with_names=True)
    for reason in reasons:
        yield f"  {reason}"
    if answer.holds:
        for hint in answer.left_out.values():
            if hint:
                yield f"  not tried: {hint}"
    if in_full:
        for judgement in answer.judgements:
            if judgement.tone == GOOD:
                yield f"  {_format_holding_sentence(judgement.name, answer.verdict == HOLDS)}"
            else:
                yield f"  {judgement}."


def _format_counterexample(
    verdict: str, example: Counterexample, with_run: bool, in_full: bool
) -> Iterator[str]:
    """Yield what is wrong with a run, why, and how to see it again.

    A chain of causes (`example.why`) replaces the list of events, unless `in_full` is set.
    """
    has_events = with_run and bool(example.lines)
    # The reason of a livelock refers to the last moves, so the reader has to see them.
    is_livelock = example.violation.property == "livelock"
    lists_events = in_full or is_livelock or not has_chain(example.why)
    if has_events and lists_events:
        yield "The run:"
        yield from format_events(example.lines, example.lines_before_search)
    yield from _format_violation(verdict, example, example.why if with_run else None)
    if has_events and not lists_events:
        length = plural(len(example.lines), "event")
        if example.lines_before_search:
            length += f", {example.lines_before_search:,} of them before the search took over"
        yield f"The run has {length} (see --show-all)."
    if example.recording is not None:
        yield from replay_hint_lines(example.recording, example.config.exercises, example.checks)


def _format_violation(verdict: str, example: Counterexample, why: Why | None) -> Iterator[str]:
    """Yield the steps that led to a violation, and then what is wrong."""
    violation = example.violation
    if why is not None:
        yield from format_failure_chain(why)
    for line in _format_headline(verdict, example):
        yield with_names(line, example.names)
    failure = _device_failure(violation)
    chain_shows_source = why is not None and bool(why.lines)
    if failure is not None and not chain_shows_source:
        yield from failure.location_lines
    if violation.hint:
        yield f"  try: {with_names(violation.hint, example.names)}"
    if example.precedes_search:
        yield "This has already happened where the search starts."
    if example.prevention:
        yield f"This does not happen {with_names(example.prevention, example.names)}."


def _format_headline(verdict: str, example: Counterexample) -> list[str]:
    """Return the one or two lines that name a violation, or a goal, and give its reason."""
    violation = example.violation
    name = violation.property
    reason = violation.reason
    if verdict == REACHED:
        return [f"Reached: {example.goal}", f"  {reason}"]
    if name == "deadlock":
        return [f"Found a deadlock: {reason}"]
    if name in _REASON_NAMES_DEVICES:
        return [f"Found a run in which {reason}"]
    if example.violates_condition:
        # The sentence of a user's condition would only repeat its name.
        return [f"Found a run that violates {name}", f"  {reason}"]
    return [f"Found a run that violates {name}: {violation.sentence}", f"  {reason}"]


def _device_failure(violation: Violation) -> Failure | None:
    """Return the failure of a device if that is the last event of the violation, or else None."""
    if not violation.events:
        return None
    _, _, _, subject = violation.events[-1]
    return subject if isinstance(subject, Failure) else None


def format_verdict(answer: ExploreAnswer, with_names: bool = True) -> str:
    """Return the last line of ``explore``: what was found, and what was left out.

    A window or a page shows it without the names of the properties.
    """
    if answer.counterexample is not None:
        return _format_verdict_with_example(answer, answer.counterexample, with_names)
    if answer.verdict == VIOLATED:
        # The violation comes from code that cannot be interrupted, so there is no run to show.
        return f"Failed: {answer.because[0]}"
    if answer.verdict == UNKNOWN:
        return format_cannot_tell(answer.because[0])
    missed = "is never reached" if answer.verdict == HOLDS else "was not reached"
    notes = [f"the goal {missed}: {goal}" for goal in answer.missed_goals]
    notes += [
        describe_exemptions(*answer.judgements),
        answer.unchecked_note,
        _describe_untried(answer),
    ]
    sentences = [f"{capitalize_first(note)}." for note in notes if note]
    return " ".join([_format_summary(answer, answer.judgements, with_names), *sentences])


def _format_verdict_with_example(
    answer: ExploreAnswer, example: Counterexample, with_names: bool
) -> str:
    """Return the verdict line of a search that has found a violation or reached a goal."""
    name = example.violation.property
    if answer.verdict == REACHED:
        return f"The goal is reached: {example.goal}"
    if answer.todos:
        line = format_not_implemented(*answer.todos)
    else:
        heading = _VIOLATION_HEADINGS.get(name, describe_violated(name) if with_names else "Broken")
        line = f"{heading}: {example.one_line_reason}"
    if example.broken_assumptions:
        line += f"; {example.broken_assumptions}"
    return line


def _describe_untried(answer: ExploreAnswer) -> str:
    """Return a clause that lists what the search has not tried, or "" if there is nothing."""
    untried = list(answer.left_out)
    if not untried:
        return ""
    if answer.verdict != HOLDS:
        untried.insert(0, "schedules beyond the bounds above")
    *others, last = untried
    enumeration = f"{', '.join(others)} and {last}" if others else last
    return f"{enumeration} were not tried"


def _format_summary(
    answer: ExploreAnswer, judgements: list[PropertyVerdict], with_names: bool
) -> str:
    """Return a few sentences that say how much was searched, and how the properties fared.

    The properties that hold come first, then those that had nothing to check, and then the rest.
    """
    is_complete = answer.verdict == HOLDS
    holding = [judgement.name for judgement in judgements if judgement.tone == GOOD]
    sentences = [
        f"{_describe_extent(answer)}.",
        *_format_holding_sentences(holding, is_complete, with_names),
    ]
    if vacuous_count := sum(judgement.had_nothing_to_check for judgement in judgements):
        sentences.append(f"{describe_nothing_to_check(count_properties(vacuous_count))}.")
    left_open = [
        judgement
        for judgement in judgements
        if judgement.tone != GOOD and not judgement.had_nothing_to_check
    ]
    phrases = left_open if with_names else summarize_verdicts(left_open, with_names=False)
    sentences += [f"{phrase}." for phrase in phrases]
    return " ".join(sentences)


def _format_holding_sentences(names: list[str], is_complete: bool, with_names: bool) -> list[str]:
    """Return sentences that say that the named properties were not violated.

    If there are more than `MAX_NAMED_HOLDING`, one sentence gives just their number. Deadlocks
    and failures always have sentences of their own. `is_complete` says whether the search has
    covered every schedule.
    """
    count = sum(name not in _VIOLATION_NOUNS for name in names)
    if count <= (MAX_NAMED_HOLDING if with_names else 0):
        return [_format_holding_sentence(name, is_complete) for name in names]
    verb = "is" if count == 1 else "are"
    not_violated = f"{count_properties(count)} {verb} not violated"
    count_sentence = describe_holding_count(count) if is_complete else not_violated
    built_in_sentences = [
        _format_holding_sentence(name, is_complete) for name in names if name in _VIOLATION_NOUNS
    ]
    return [f"{count_sentence}.", *built_in_sentences]


def _describe_extent(answer: ExploreAnswer) -> str:
    """Return how much was searched, as in ``Searched everything: 20 states in 0.1 s``."""
    if not answer.states and not answer.walks:
        return "Found nothing wrong"
    relies_on_random_runs = answer.walks > 0 and answer.verdict != HOLDS
    if answer.stop_reason or relies_on_random_runs:
        extent = "a part"
    elif answer.verdict == HOLDS:
        extent = "everything"
    else:
        extent = "everything within bounds"
    if answer.start:
        extent += f" from {answer.start}"
    amount = format_state_count(answer.states)
    if answer.walks:
        amount += f" and {plural(answer.walks, 'random run')}"
    return f"Searched {extent}: {amount} in {answer.seconds:.1f} s"


def _format_holding_sentence(name: str, is_complete: bool) -> str:
    """Return a sentence that says that a property was not violated.

    Only a complete search may claim that the property holds.
    """
    noun = _VIOLATION_NOUNS.get(name)
    if noun is not None:
        return f"No {noun}." if is_complete else f"No {noun} found."
    return f"{describe_holds(name)}." if is_complete else f"{name} is not violated."


def format_state_count(count: int) -> str:
    """Return a phrase such as ``1 state`` or ``2,000 states``."""
    return plural(count, "state")


def answer_to_json(answer: ExploreAnswer) -> dict[str, Any]:
    """Return an answer as a dictionary that can be written as JSON."""
    example = answer.counterexample
    start_entry = {"start": answer.start} if answer.start else {}
    return {
        "verdict": answer.verdict,
        "because": answer.because,
        "asked": answer.asked,
        "not_tried": answer.not_tried,
        "properties": [judgement.as_dict() for judgement in answer.judgements],
        "tone": answer.tone,
        "text": format_verdict(answer),
        "strategy": answer.strategy,
        **start_entry,
        "states": answer.states,
        "moves": answer.moves,
        "depth": answer.depth,
        "walks": answer.walks,
        "seconds": round(answer.seconds, 3),
        "counterexample": None if example is None else _counterexample_to_json(example),
    }


def _counterexample_to_json(example: Counterexample) -> dict[str, Any]:
    violation = example.violation
    failure = _device_failure(violation)
    location = failure.place if failure is not None else None
    result: dict[str, Any] = {
        "property": violation.property,
        "sentence": violation.sentence,
        "reason": violation.reason,
        "hint": violation.hint,
        **_location_to_json(location),
        "messages": example.message_event_count,
        "events": [
            {"text": event.text, **_location_to_json(event.location)} for event in example.lines
        ],
        "change": example.prevention,
        "schedule": example.schedule,
        "recording": f"{example.recording}" if example.recording else None,
    }
    if not example.is_goal:
        result["why"] = add_fallback_line(example.why, location).as_dict()
    return result


def _location_to_json(location: SourceLocation | None) -> dict[str, Any]:
    if location is None:
        return {"file": None, "line": None}
    return {"file": location.file, "line": location.line}
