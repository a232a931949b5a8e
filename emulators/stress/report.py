"""Answer of `stress` in words, and for JSON: what was found, or else what was tried."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Any

from emulators.base.phrases import listed
from emulators.base.source_locations import SourceLocation
from emulators.explanation.answer import Why
from emulators.explanation.reporting import has_chain, indented, lacks_faults
from emulators.kernel.time_units import seconds
from emulators.properties.property_verdict import BAD, GOOD, OPEN
from emulators.runs.config import NO_CHECKS
from emulators.runs.failure_model import FailureModel
from emulators.scenarios.attack import Attack
from emulators.scenarios.corners import NO_MIX, format_mix
from emulators.stress.counterexamples import StressCounterexample
from emulators.stress.narrative import LOCAL_WAIT_TEXT, RunNarrative
from emulators.stress.repetition import REPETITION_NOTE
from emulators.stress.search import StressOutcome
from emulators.stress.series import FoundFailure
from emulators.stress.size import RunSize, format_fault_counts
from emulators.stress.trial import EFFORT_PROPERTY, NO_FAILURE_PROPERTY

BROKEN, NOT_BROKEN, UNKNOWN = "broken", "not broken", "cannot tell"
SEVERITY_BY_VERDICT = {BROKEN: BAD, NOT_BROKEN: GOOD, UNKNOWN: OPEN}


def verdict_of(answer: StressOutcome) -> str:
    """Return `BROKEN`, `NOT_BROKEN`, or `UNKNOWN` if nothing could be judged."""
    if answer.found is not None or answer.lost_worker is not None:
        return BROKEN
    tally = answer.tally
    is_idle = bool(_checks(answer)) and not tally.judged
    return UNKNOWN if tally.todos or not tally.runs or is_idle or _is_empty(answer) else NOT_BROKEN


def _is_empty(answer: StressOutcome) -> bool:
    """Return whether the search had no property and no fault, and nobody said ``--check none``."""
    model = answer.models[0]
    return not model.config.checks and not model.faults


def severity_of(answer: StressOutcome) -> str:
    """Return the tone of the last line: `GOOD` only if there were promises, and all were judged."""
    verdict = verdict_of(answer)
    is_open = verdict == NOT_BROKEN and (not _checks(answer) or _unjudged(answer))
    return OPEN if is_open else SEVERITY_BY_VERDICT[verdict]


def format_summary(answer: StressOutcome) -> str:
    """Return the answer in one line."""
    tally, verdict = answer.tally, verdict_of(answer)
    if answer.found is not None:
        if answer.find is not None:
            return summarize_counterexample(
                answer.find, f"Broken after {_runs(answer.found.run_number)}"
            )
        return (
            f"{format_unshrunk_failure(answer.found)}, but not when that run is repeated: "
            "the program is not deterministic."
        )
    if (lost := answer.lost_worker) is not None:
        if lost.location is not None:
            return format_endless_loop(lost.location)
        return f"Broken: a run does not finish, even on a second try: {lost}."
    if tally.todos:
        return f"Not implemented yet: {'; '.join(tally.todos)}"
    if verdict == UNKNOWN:
        return f"Cannot tell: {_why_unknown(answer)}."
    notes = ["That proves nothing: other runs may fail."]
    if not _checks(answer):
        notes.append("Only failures and deadlocks were checked.")
    elif unjudged := _unjudged(answer):
        notes.append(f"Never checked: {listed(unjudged)}.")
    return " ".join([f"Not broken in {_runs(tally.runs)}.", *notes])


def _why_unknown(answer: StressOutcome) -> str:
    runs = answer.tally.runs
    if not runs:
        return "there was no time for a single run"
    if _is_empty(answer):
        return (
            f"no property was checked, and no fault was tried, in {_runs(runs)}. Choose some with "
            "--check and --faults, or give the --lecture that the file belongs to"
        )
    return f"in {_runs(runs)} no property had anything to judge"


def format_unshrunk_failure(found: FoundFailure) -> str:
    """Return what is known of a failing run before it is repeated."""
    return f"Broken after {_runs(found.run_number)} ({_cause(found.signature)})"


def format_endless_loop(place: SourceLocation) -> str:
    """Return the answer for code that catches even what ends an endless loop."""
    return f"Broken: the code at {place} does not end, and cannot be interrupted."


def _cause(kind: tuple[str, ...]) -> str:
    return (
        f"a device fails: {kind[-1]}"
        if kind[0] == NO_FAILURE_PROPERTY
        else f"{kind[0]} is violated"
    )


def summarize_counterexample(find: StressCounterexample, beginning: str = "Broken") -> str:
    """Return in one line what is wrong with a run, and how much shorter it was made."""
    violation = find.run.defect.violation
    first, _, _ = violation.reason.strip().partition("\n")
    first = re.sub("^it(?= )", lambda _: violation.property, first)  # no name stands before it
    size, before = find.run.size, find.original_size
    length = f"Shrunk from {before} to" if find.shrink_summary else "The run has"
    return f"{beginning}: {first.rstrip('.:; ')}. {length} {size}{REPETITION_NOTE * find.is_truncated}."


def describe_counterexample(
    find: StressCounterexample,
    story: RunNarrative | None,
    in_full: bool = False,
    why: Why | None = None,
) -> Iterator[str]:
    """Return what a property says about a failing run, and the chain that leads to it.

    Its whole story is told `in_full`, or if there is no chain; else only the faults, unless the
    chain has them all.
    """
    config, violation = find.run.config, find.run.defect.violation
    if story is not None:
        settings = (f"{name}={value!r}" for name, value in config.settings.items())
        sizes = listed([f"{config.devices} devices", *settings])
        sizes += f" ({mix})" if (mix := format_mix(config.mix)) else ""
        is_told, faults = in_full or not has_chain(why), story.format_fault_lines()
        steps = f"{len(story.lines):,} step{'s' * (len(story.lines) != 1)}"
        length = ":" if is_told else f", has {steps} (see --show-all)."
        yield f"The run, with {sizes}{length}"
        if config.has_own_clocks:
            yield "  (each device has its own clock, and a message may take any time)"
        yield from _conditions(config.attack or Attack())
        if is_told:
            yield from story.format_lines(in_full)
        elif lacks_faults(why, len(faults)):
            yield from ("  The steps with a fault:", *faults)
        if config.has_own_clocks and any(LOCAL_WAIT_TEXT in line.text for line in story.lines):
            yield (
                "  If the algorithm may assume bounded delays and clocks that do not drift: "
                "--longest-delay"
            )
        if story.unreceived and is_told:
            yield f"  Messages not received in this run: {story.unreceived:,}"
    is_failure = violation.property in (NO_FAILURE_PROPERTY, EFFORT_PROPERTY)
    yield (
        "The run fails:"
        if is_failure
        else f"{violation.property} is violated: {violation.sentence}"
    )
    yield from (f"  {line}" for line in violation.reason.splitlines())
    yield from indented(why.text() if why else ())
    if violation.hint:
        yield f"  try: {violation.hint}"


def _conditions(attack: Attack) -> Iterator[str]:
    """Return what an attack does to a run that none of its steps shows."""
    if attack.healed is None:
        return
    healed = f"{seconds(attack.healed):.2f} s"
    if attack.latency:
        yield f"  (until {healed}, each message takes exactly {seconds(attack.latency):g} s)"
    if attack.recovery and attack.faults and attack.end is None:
        yield (
            f"  (the faults end at {healed}, and the run gets {seconds(attack.recovery):.1f} s "
            "more; --longest-outage sets a bound)"
        )


def describe_coverage(answer: StressOutcome) -> Iterator[str]:
    """Return what a search has tried: sizes, faults and their bounds, and what was judged."""
    tally, model = answer.tally, answer.models[-1]
    if not tally.runs or tally.todos:
        return
    yield "Tried:"
    received = f"{tally.messages:,} messages received"
    yield f"  {_runs(tally.runs)} of {format_range(tally.sizes)} devices, with {received}"
    if tally.own_clocks:
        yield f"  in {tally.own_clocks:,} of them each device had its own clock"
    if tally.eased:
        yield (
            f"  in {tally.eased:,} of them the adversary eased off so that there was something to "
            "judge"
        )
    if model.faults or tally.faults:
        yield f"  faults: {', '.join(format_fault_counts(tally.faults)) or 'none'}"
    if corners := sorted(tally.corners.keys() - {NO_MIX}):
        yield "  " + format_mix(f"{name} in {tally.corners[name]:,}" for name in corners)
    if bounds := "; ".join(_bounds(model)):
        yield f"  bounds, with {model.config.devices} devices: {bounds}"
    for name, (runs, why) in _properties(answer).items():
        yield f"  {name}: " + (f"held in {_runs(runs)}" if runs else f"never checked: {why}")


def _bounds(model: FailureModel) -> Iterator[str]:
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
        yield f"delays up to {model.longest_delay:g} s"
    if faults & {"loss", "partition", "restart"} and model.longest_outage is not None:
        yield f"outages up to {model.longest_outage:g} s"
    if faults and model.faults_until is not None:
        yield f"no fault after {model.faults_until:g} s"


def _checks(answer: StressOutcome) -> list[str]:
    return [name for name in answer.models[0].config.checks if name != NO_CHECKS]


def _properties(answer: StressOutcome) -> dict[str, tuple[int, str]]:
    """Return for each property in how many runs it had something to judge, and why not."""
    tally = answer.tally
    names = dict.fromkeys([*tally.judged, *tally.unjudged])
    names |= dict.fromkeys(name for name in _checks(answer) if name.partition("=")[0] not in names)
    return {
        name: (tally.judged[name], tally.unjudged.get(name, "no run finished"))
        for name in sorted(names)
    }


def _unjudged(answer: StressOutcome) -> list[str]:
    return [name for name, (runs, _) in _properties(answer).items() if not runs]


def _runs(count: int) -> str:
    return f"{count:,} run{'s' * (count != 1)}"


def format_range(numbers: Iterable[int]) -> str:
    """Return the smallest and the largest of some numbers, as in ``3 to 5``."""
    ordered = sorted(numbers)
    return " to ".join(map(str, sorted({ordered[0], ordered[-1]})))


def outcome_to_json(answer: StressOutcome) -> dict[str, Any]:
    """Return what a search has tried as a dictionary for JSON."""
    tally = answer.tally
    return {
        "seed": answer.seed,
        "runs": tally.runs if answer.found is None else answer.found.run_number,
        "own_clocks": tally.own_clocks,
        "eased": tally.eased,
        "devices": sorted(tally.sizes),
        "messages": tally.messages,
        "faults": {
            kind: tally.faults[kind] for kind in sorted({*tally.faults, *answer.models[0].faults})
        },
        "properties": [
            {"name": name, "judged": runs, "why_not": "" if runs else why}
            for name, (runs, why) in _properties(answer).items()
        ],
        "todos": tally.todos,
        "corners": {name: runs for name, runs in sorted(tally.corners.items()) if name != NO_MIX},
    }


def counterexample_to_json(find: StressCounterexample, story: RunNarrative) -> dict[str, Any]:
    """Return a failing run as a dictionary for JSON."""
    config, violation = find.run.config, find.run.defect.violation
    return {
        "property": violation.property,
        "sentence": violation.sentence,
        "reason": violation.reason,
        "hint": violation.hint,
        "checks": [*find.checks],
        "own_clocks": config.has_own_clocks,
        "before": _size_as_dict(find.original_size),
        "size": _size_as_dict(find.run.size),
        "steps": [line._asdict() for line in story.lines],
    }


def _size_as_dict(size: RunSize) -> dict[str, Any]:
    return {**size._asdict(), "faults": dict(sorted(size.faults.items()))}
