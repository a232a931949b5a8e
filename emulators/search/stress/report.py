"""Formats the outcome of a search as text and as JSON: what was found, or else what was tried."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from math import floor
from typing import Any, NamedTuple

from emulators.engine.scenarios.attack import Attack
from emulators.engine.scenarios.corners import NO_MIX, describe_mix, format_mix
from emulators.engine.scenarios.fault_kinds import MODEL_FAULTS
from emulators.execution.runs.config import NO_CHECKS, RunConfig
from emulators.execution.runs.failure_model import FailureModel
from emulators.execution.runs.stuck_code import describe_stuck_code
from emulators.search.explore.counterexample.event_list import EventLine, format_events
from emulators.search.stress.counterexamples import StressCounterexample
from emulators.search.stress.narrative import RunNarrative
from emulators.search.stress.repetition import REPETITION_NOTE
from emulators.search.stress.search import StressOutcome
from emulators.search.stress.series import Extremes, FoundFailure
from emulators.search.stress.size import RunSize, format_fault_counts
from emulators.search.stress.trial import EFFORT_PROPERTY, NO_FAILURE_PROPERTY
from emulators.support.base.device_names import with_names
from emulators.support.base.outcomes import (
    BAD,
    GOOD,
    NOT_CHECKED,
    NOTHING_CHECKED,
    OPEN,
    UNDECIDED,
    count_properties,
    describe_nothing_to_check,
    describe_violated,
    format_cannot_tell,
    format_not_implemented,
)
from emulators.support.base.phrases import listed, plural
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.time_units import seconds
from emulators.views.explanation.answer import Why
from emulators.views.explanation.report_helpers import (
    format_failure_chain,
    get_device_names,
    has_chain,
)

BROKEN = "broken"
NOT_BROKEN = "not broken"
UNKNOWN = UNDECIDED
SEVERITY_BY_VERDICT = {BROKEN: BAD, NOT_BROKEN: GOOD, UNKNOWN: OPEN}
_MAX_LISTED_FAULTS = 3
_HEAD_LINES = 20
_TAIL_LINES = 50
_MIN_OMITTED_LINES = 10
"""Of a long run, only the head and the tail are shown, if that saves at least this many lines."""
_KEPT_WHOLE_NOTE = (
    "; it is kept whole, because a search has already shrunk its end, which needs this beginning"
)


class _PropertyCoverage(NamedTuple):
    """In how many `runs` a property had something to check, and `why_not` if there were none."""

    runs: int
    why_not: str


def verdict_of(answer: StressOutcome) -> str:
    """Return the verdict for the outcome of a search: `BROKEN`, `NOT_BROKEN` or `UNKNOWN`.

    It is `UNKNOWN` if the exercise is unfinished, or if the search could not check for a deadlock,
    or could not check anything.
    """
    if answer.found is not None or answer.lost_worker is not None:
        return BROKEN
    tally = answer.tally
    if tally.todos or not tally.runs or tally.deadlock_doubt or _is_vacuous(answer):
        return UNKNOWN
    if _requested_checks(answer) and not tally.judged:
        return UNKNOWN
    return NOT_BROKEN


def _is_vacuous(outcome: StressOutcome) -> bool:
    """Return whether the search had no property to check and no fault to try.

    An explicit ``--check none`` counts as a check, so such a search is not vacuous.
    """
    model = outcome.models[0]
    return not model.config.checks and not model.faults


def severity_of(answer: StressOutcome) -> str:
    """Return the severity with which the outcome of a search is shown.

    A search that found nothing is `GOOD` only if it had properties to check, and left none of them
    unchecked. Otherwise it is `OPEN`.
    """
    verdict = verdict_of(answer)
    if verdict == NOT_BROKEN and (not _requested_checks(answer) or _unchecked_properties(answer)):
        return OPEN
    return SEVERITY_BY_VERDICT[verdict]


def format_summary(answer: StressOutcome) -> str:
    """Return the outcome of a search in one line."""
    failure = answer.found
    if failure is not None:
        if answer.find is None:
            return (
                f"{format_unshrunk_failure(failure)}, but not when that run is repeated: "
                "the program is not deterministic."
            )
        runs = plural(failure.run_number, "run")
        return summarize_counterexample(answer.find, f"Broken after {runs}")
    lost_worker = answer.lost_worker
    if lost_worker is not None:
        if lost_worker.location is not None:
            return format_endless_loop(lost_worker.location)
        return f"Broken: a run does not finish, even on a second try: {lost_worker}."
    if answer.tally.todos:
        return format_not_implemented(*answer.tally.todos)
    if verdict_of(answer) == UNKNOWN:
        return format_cannot_tell(f"{_explain_unknown(answer)}.")

    runs = plural(answer.tally.runs, "run")
    summary = f"Not broken in {runs}. That proves nothing: other runs may fail."
    if not _requested_checks(answer):
        return f"{summary} Only failures and deadlocks were checked."
    if unchecked_names := _unchecked_properties(answer):
        summary += f" {NOT_CHECKED.capitalize()}: {listed(unchecked_names)}."
    if idle_names := _idle_properties(answer):
        summary += f" {describe_nothing_to_check(count_properties(len(idle_names)))}."
    return summary


def _explain_unknown(outcome: StressOutcome) -> str:
    if not outcome.tally.runs:
        return "there was no time for a single run"
    if outcome.tally.deadlock_doubt:
        return outcome.tally.deadlock_doubt
    runs = plural(outcome.tally.runs, "run")
    if _is_vacuous(outcome):
        return (
            f"no property was checked, and no fault was tried, in {runs}. Choose some with "
            "--check and --faults, or give the --lecture that the file belongs to"
        )
    return f"in {runs} {NOTHING_CHECKED}"


def format_unshrunk_failure(failure: FoundFailure) -> str:
    """Return the summary of a failing run that has not been repeated and shrunk."""
    property_name = failure.signature[0]
    if property_name == NO_FAILURE_PROPERTY:
        location_or_problem = failure.signature[-1]
        cause = f"a device fails: {location_or_problem}"
    else:
        cause = f"violated: {property_name}"
    return f"Broken after {plural(failure.run_number, 'run')} ({cause})"


def format_endless_loop(location: SourceLocation) -> str:
    """Return the summary for code that even catches the exception meant to end it."""
    return f"Broken: {describe_stuck_code(location)}."


def summarize_counterexample(find: StressCounterexample, beginning: str = "Broken") -> str:
    """Return one line that says what is wrong with a run, and how far the run was shrunk.

    The line describes the counterexample `find`, and starts with the text `beginning`.
    """
    violation = find.run.defect.violation
    reason, _, _ = violation.reason.strip().partition("\n")
    # A leading "it" refers to the property, whose name does not come before it in this line.
    if reason.startswith("it "):
        reason = violation.property + reason.removeprefix("it")
    reason = "; ".join([reason.rstrip(".:; "), *find.notes])
    if find.shrink_summary:
        size = f"Shrunk from {find.original_size} to {find.run.size}"
    else:
        size = f"The run has {find.run.size}"
    if find.is_truncated:
        size += REPETITION_NOTE
    if find.run.config.takeover is not None:
        size += _KEPT_WHOLE_NOTE
    return f"{beginning}: {reason}. {size}."


def describe_counterexample(
    find: StressCounterexample,
    story: RunNarrative | None,
    in_full: bool = False,
    why: Why | None = None,
) -> Iterator[str]:
    """Yield the lines that describe the counterexample `find`: its run, and then its violation.

    `story` has the events of the run. If it is None, the run is not described. `why` is the chain
    of causes that leads to the violation. If there is such a chain, it takes the place of the
    events, unless `in_full` is set.
    """
    violation = find.run.defect.violation
    lists_events = in_full or not has_chain(why)
    if story is not None:
        yield from _describe_run(find.run.config, story, in_full, lists_events)
        # Shrinking leaves only faults that matter, so a chain that names none would mislead.
        chain_has_fault = why is not None and any(step.is_fault for step in why.steps)
        if find.shrink_summary and not lists_events and not chain_has_fault:
            yield from story.format_fault_lines()[:_MAX_LISTED_FAULTS]
    if why is not None:
        yield from format_failure_chain(why)

    if violation.property in (NO_FAILURE_PROPERTY, EFFORT_PROPERTY):
        yield "The run fails:"
    else:
        yield f"{describe_violated(violation.property)}: {violation.sentence}"
    names = story.names if story else get_device_names(why)
    for line in with_names(violation.reason, names).splitlines():
        yield f"  {line}"
    if violation.hint:
        yield f"  try: {with_names(violation.hint, names)}"


def _describe_run(
    config: RunConfig, narrative: RunNarrative, in_full: bool, lists_events: bool
) -> Iterator[str]:
    """Yield the lines that describe a run: its setup, its timing, and its events.

    Without `lists_events`, only the number of events is given. `in_full` keeps the middle of a long
    run from being omitted.
    """
    setup = _format_setup(config)
    if not narrative.lines:
        yield f"The run, with {setup}, has no events."
    elif lists_events:
        yield f"The run, with {setup}:"
    else:
        length = plural(len(narrative.lines), "event")
        yield f"The run, with {setup}, has {length} (see --show-all)."
    if config.has_own_clocks:
        yield "  (each device has its own clock, and a message may take any time)"
    yield from _describe_timing(config.attack or Attack())

    if lists_events:
        lines = list(format_events(narrative.lines))
        yield from lines if in_full else _omit_middle(lines)

    if narrative.has_long_wait:
        yield (
            "  If the algorithm may assume bounded delays and clocks that do not drift: "
            "--longest-delay"
        )


def _omit_middle(lines: list[str]) -> list[str]:
    omitted_count = len(lines) - _HEAD_LINES - _TAIL_LINES
    if omitted_count < _MIN_OMITTED_LINES:
        return lines
    omission = f"       ... {omitted_count:,} more lines (--show-all prints them)"
    return [*lines[:_HEAD_LINES], omission, *lines[-_TAIL_LINES:]]


def _format_setup(config: RunConfig) -> str:
    settings = [f"{name}={value!r}" for name, value in config.settings.items()]
    setup = listed([f"{config.devices} devices", *settings])
    if mix := describe_mix(config.mix):
        setup += f" ({mix})"
    return setup


def _describe_timing(attack: Attack) -> Iterator[str]:
    """Yield notes on the parts of an attack that no event shows: fixed latency, recovery time."""
    if attack.healed is None:
        return
    healed = f"{seconds(attack.healed):.2f} s"
    if attack.latency:
        yield f"  (until {healed}, each message takes exactly {seconds(attack.latency):g} s)"
    has_recovery_period = attack.recovery and attack.end is None
    if attack.faults and has_recovery_period:
        yield (
            f"  (the faults end at {healed}, and the run gets {seconds(attack.recovery):.1f} s "
            "more; --longest-outage sets a bound)"
        )


def describe_coverage(answer: StressOutcome) -> Iterator[str]:
    """Yield the lines that say what a search has tried: sizes, faults, bounds and properties."""
    tally = answer.tally
    if not tally.runs or tally.todos:
        return
    largest_model = answer.models[-1]
    yield "Tried:"
    yield (
        f"  {plural(tally.runs, 'run')} of {format_range(tally.sizes)} devices, "
        f"with {tally.messages:,} messages received"
    )
    if tally.own_clocks:
        yield f"  in {tally.own_clocks:,} of them each device had its own clock"
    if tally.eased:
        yield (
            f"  in {tally.eased:,} of them the adversary eased off so that there was something to "
            "check"
        )
    if largest_model.faults or tally.faults:
        yield f"  faults: {', '.join(format_fault_counts(tally.faults)) or 'none'}"
    if extremes := "; ".join(_describe_extremes(tally.extremes)):
        yield f"  at the worst: {extremes}"
    if corner_cases := sorted(tally.corners.keys() - {NO_MIX}):
        yield "  " + format_mix(f"{name} in {tally.corners[name]:,}" for name in corner_cases)
    yield from _describe_property_coverage(answer)

    models = answer.models
    untried_faults = models[0].faults.difference(list_tried_faults(answer))
    untried = [name for name in MODEL_FAULTS if name in untried_faults]
    if sizes := {model.config.devices for model in models} - tally.sizes:
        untried.append(f"{format_range(sizes)} devices")
    untried += sorted(models[0].corners.keys() - tally.corners.keys())
    if untried:
        yield f"Not tried in any run: {', '.join(untried)}"
    if bounds := "; ".join(_describe_bounds(largest_model)):
        yield f"Allowed, with {largest_model.config.devices} devices: {bounds}"


def _describe_property_coverage(outcome: StressOutcome) -> Iterator[str]:
    idle = _idle_properties(outcome)
    for name, coverage in _coverage_by_property(outcome).items():
        if coverage.runs:
            yield f"  {name}: checked in {plural(coverage.runs, 'run')}"
        elif name in idle:
            yield f"  {describe_nothing_to_check(name)} ({coverage.why_not})"
        else:
            yield f"  {name}: {NOT_CHECKED}: {coverage.why_not}"


def list_tried_faults(outcome: StressOutcome) -> list[str]:
    """Return the kinds of faults that the models allow, and that some run has had."""
    tally = outcome.tally
    happened = {name for name, count in tally.faults.items() if count}
    if tally.own_clocks:  # any message of such a run may be late
        happened.add("delay")
    return [name for name in MODEL_FAULTS if name in happened & outcome.models[0].faults]


def _describe_extremes(extremes: Extremes) -> Iterator[str]:
    if extremes.delay:
        yield f"a delay of {_format_duration(extremes.delay)}"
    if extremes.outage:
        yield f"an outage of {_format_duration(extremes.outage)}"
    if extremes.down:
        yield f"{extremes.down} down at a time"
    if extremes.liars:
        yield f"{extremes.liars} lying"
    if extremes.losses:
        yield f"{extremes.losses:,} lost in a run"


def _format_duration(duration: int) -> str:
    """Format ticks as seconds, rounded down so that no more is claimed than has happened."""
    return f"{floor(round(100 * seconds(duration), ndigits=6)) / 100:g} s"


def _describe_bounds(model: FailureModel) -> Iterator[str]:
    faults = model.faults
    if faults & {"partition", "crash", "restart", "byzantine"}:
        yield f"victims {','.join(map(str, model.victims)) or 'none'}"
    if "partition" in faults and model.cut_clients and len(model.victims) < model.config.devices:
        yield "partitions also cut the links of the others"
    if faults & {"crash", "restart"}:
        yield f"at most {model.most_crashes} down at a time"
    if "byzantine" in faults:
        yield f"at most {model.most_liars} lying"
    if "loss" in faults and model.most_losses is not None:
        yield f"at most {model.most_losses} lost in a run"
    if faults & {"delay", "duplicate"} and model.longest_delay is not None:
        yield f"no delay above {model.longest_delay:g} s"
    if faults & {"loss", "partition", "restart"} and model.longest_outage is not None:
        yield f"no outage above {model.longest_outage:g} s"
    if faults and model.faults_until is not None:
        yield f"no fault after {model.faults_until:g} s"


def _requested_checks(outcome: StressOutcome) -> list[str]:
    return [name for name in outcome.models[0].config.checks if name != NO_CHECKS]


def _coverage_by_property(outcome: StressOutcome) -> dict[str, _PropertyCoverage]:
    """Return how well the search has covered each property, sorted by name."""
    tally = outcome.tally
    reported = tally.judged.keys() | tally.unjudged.keys()
    # A check may have an argument, as in ``name=3``, and be reported without it.
    unreported = {
        check for check in _requested_checks(outcome) if check.partition("=")[0] not in reported
    }
    return {
        name: _PropertyCoverage(tally.judged[name], tally.unjudged.get(name, "no run finished"))
        for name in sorted(reported | unreported)
    }


def _unchecked_properties(outcome: StressOutcome) -> list[str]:
    """Return the names of the properties that should have been checked, but never were."""
    idle = _idle_properties(outcome)
    return [
        name
        for name, coverage in _coverage_by_property(outcome).items()
        if not coverage.runs and name not in idle
    ]


def _idle_properties(outcome: StressOutcome) -> set[str]:
    """Return the names of the properties that had nothing to check in any run."""
    tally = outcome.tally
    return {name for name in tally.unjudged if not tally.judged[name]} - tally.undecided


def format_range(numbers: Iterable[int]) -> str:
    """Return some numbers in words, such as ``3``, ``3 to 5``, or ``3 to 5 and 9``."""
    distinct = set(numbers)
    lows = sorted(number for number in distinct if number - 1 not in distinct)
    highs = sorted(number for number in distinct if number + 1 not in distinct)
    ranges = zip(lows, highs, strict=True)
    return listed([str(low) if low == high else f"{low} to {high}" for low, high in ranges])


def outcome_to_json(answer: StressOutcome) -> dict[str, Any]:
    """Return what a search has tried, as a dictionary for JSON."""
    tally = answer.tally
    fault_kinds = {*tally.faults, *answer.models[0].faults}
    if "delay" in fault_kinds:  # An early timeout stands for a delay.
        fault_kinds.add("timeout")
    properties = [
        {"name": name, "judged": runs, "why_not": "" if runs else why_not}
        for name, (runs, why_not) in _coverage_by_property(answer).items()
    ]
    return {
        "seed": answer.seed,
        "runs": tally.runs if answer.found is None else answer.found.run_number,
        "own_clocks": tally.own_clocks,
        "eased": tally.eased,
        "devices": sorted(tally.sizes),
        "messages": tally.messages,
        "faults": {kind: tally.faults[kind] for kind in sorted(fault_kinds)},
        "longest_delay": seconds(tally.extremes.delay),
        "longest_outage": seconds(tally.extremes.outage),
        "properties": properties,
        "todos": tally.todos,
        "corners": {name: runs for name, runs in sorted(tally.corners.items()) if name != NO_MIX},
    }


def counterexample_to_json(find: StressCounterexample, story: RunNarrative) -> dict[str, Any]:
    """Return the counterexample `find` and its events, `story`, as a dictionary for JSON."""
    violation = find.run.defect.violation
    return {
        "property": violation.property,
        "sentence": violation.sentence,
        "reason": violation.reason,
        "hint": violation.hint,
        "checks": list(find.checks),
        "own_clocks": find.run.config.has_own_clocks,
        "before": _size_to_json(find.original_size),
        "size": _size_to_json(find.run.size),
        "steps": [_event_to_json(line) for line in story.lines],
    }


def _event_to_json(line: EventLine) -> dict[str, Any]:
    return {
        "when": f"round {line.round}" if line.round else line.time_text,
        "device": line.device,
        "text": line.text_with_note,
        "state": line.state,
        "has_fault": line.is_fault,
    }


def _size_to_json(size: RunSize) -> dict[str, Any]:
    faults = dict(sorted(size.faults.items()))
    return {"messages": size.messages, "faults": faults, "devices": size.devices}
