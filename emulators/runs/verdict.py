"""Verdict of a run: how it ended, and what its properties have found, in one sentence.

The terminal, JSON, the window, the page and the site only show it.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from emulators.base.errors import DEADLOCK_PROBLEM, UsageError
from emulators.base.phrases import devices, listed, wait_or_waits
from emulators.course.unfinished import UNTOUCHED, open_parts
from emulators.properties.describe_violations import devices_mentioned_in
from emulators.properties.fault_log import FaultLog, FaultSummary
from emulators.properties.property_verdict import (
    BAD,
    BLOCKED,
    GOOD,
    NOT_JUDGED,
    OPEN,
    VIOLATED,
    PropertyVerdict,
    describe_exemptions,
)
from emulators.properties.violation import Violation
from emulators.runs.config import NO_CHECKS, REAL_PROCESS_TYPES, RunConfig, exercise_file
from emulators.runs.untolerated_faults import describe_untolerated_faults

if TYPE_CHECKING:
    from emulators.runs.prepared_run import Result

_OPTIONS_OF_LIMITS = {
    "rounds": "--max-rounds",
    "virtual": "--max-time",
    "seconds": "--max-time",
    "messages": "--max-messages",
}
CLIENTS_OFF_REASON = "the automatic clients were switched off"


@dataclass(frozen=True)
class RunVerdict:
    """The verdict of a run: a `headline`, and `notes` on what it rests on.

    Its `tone` is `GOOD` only if something was judged and all holds. `outcome_text` is the part of the
    headline that says how the run has ended, if it has one. `setback_notes` are those of the notes that
    name losses, crashes and liars, and `assumption_note` is the one on assumptions that actions broke.
    """

    tone: str
    headline: str
    notes: Sequence[str] = ()
    judgements: Sequence[PropertyVerdict] = ()
    outcome_text: str = ""
    setback_notes: Sequence[str] = ()
    assumption_note: str = ""

    def __str__(self) -> str:
        if not self.notes:
            return self.headline
        separator = "; " if self.tone == BAD or ": " in self.headline else ": "
        return f"{self.headline}{separator}{'; '.join(self.notes)}"

    def as_dict(self) -> dict[str, Any]:
        """Return the verdict, without its judgements, as a dictionary for JSON."""
        return {"tone": self.tone, "text": str(self)}


def verdict_of(result: Result) -> RunVerdict:
    """Return the verdict of a run that is over, with the assumptions that actions have broken."""
    verdict = _plain_verdict(result)
    if not result.config.actions or result.todos or result.departure:
        return verdict
    from emulators.runs.assumptions import describe_broken_assumptions

    verdict = _with_open_requests(verdict, result)
    broken = describe_broken_assumptions(result.config, result.emulator, verdict.tone == BAD)
    return (
        replace(verdict, notes=[*verdict.notes, broken], assumption_note=broken)
        if broken
        else verdict
    )


def _with_open_requests(verdict: RunVerdict, result: Result) -> RunVerdict:
    """Return a verdict that is not good while a device has not done what it was asked to."""
    left = (
        [] if _is_cut(result) or result.ended == "interrupted" else result.emulator.open_requests()
    )
    notes = [f"device {index} has not finished your request to {words}" for index, words in left]
    if not notes or verdict.tone == BAD or verdict.headline.startswith("Blocked"):
        return replace(verdict, notes=[*verdict.notes, *notes])
    headline = verdict.headline.replace("Finished", "Not finished", 1)
    ending = verdict.outcome_text.replace("Finished", "Not finished", 1)
    return replace(
        verdict, tone=OPEN, headline=headline, outcome_text=ending, notes=[*notes, *verdict.notes]
    )


def _plain_verdict(result: Result) -> RunVerdict:
    """Return first what is the cause of the rest: a missing part, a failure, a violation."""
    config, todos = result.config, _todos(result)
    judgements = judgements_of(result, todos)
    violated = _violated(judgements)
    names = listed(found.name for found in violated if found.name != "deadlock")
    also = [f"violated: {names}"] if names else []
    if result.ended == "interrupted":
        headline = "Interrupted: these are the results so far"
        return RunVerdict(BAD if violated else OPEN, headline, also, judgements)
    if result.departure:
        return RunVerdict(BAD, "The replay departs from its recording", also, judgements)
    liars, too_late = result.emulator.liars, _too_late(result, violated)
    beyond = [
        *filter(None, [describe_untolerated_faults(config, result.statistics, liars, too_late)])
    ]
    if _recorded(result, judgements):
        return _verdict_of_properties(result, judgements, beyond)
    if todos:
        failed = [_failure(result).lower()[:1] + _failure(result)[1:]] if result.failures else []
        headline = f"Not implemented yet: {'; '.join(todos)}"
        return RunVerdict(BAD if failed else OPEN, headline, failed, judgements)
    if result.failures and result.failures[0].problem != DEADLOCK_PROBLEM:
        return RunVerdict(
            BAD, _failure(result), [*also, *beyond], judgements, "Ended with an error"
        )
    if result.failures or is_deadlock(result):
        headline, also = (_failure(result), also) if result.failures else (_deadlock(result), [])
        hit = _setback_notes(result)
        return RunVerdict(
            BAD, headline, [*hit, *also, *beyond], judgements, "No device can continue", hit
        )
    return _verdict_of_properties(result, judgements, beyond)


def _verdict_of_properties(
    result: Result, judgements: Sequence[PropertyVerdict], beyond: Sequence[str]
) -> RunVerdict:
    """Return the verdict of a run without a failure; `beyond` is what nothing was promised for."""
    config, violated = result.config, _violated(judgements)
    ending, exempt = _ending(result), [*filter(None, [describe_exemptions(*judgements)])]
    short = ending.partition(" (")[0]
    if violated:
        first = _recorded(result, judgements) or violated[0]
        others = [other for other in violated if other is not first]
        word = "and" if ending.startswith("Not") else "but"
        also = [f"also violated: {listed(other.name for other in others)}"] if others else []
        reason = "".join(first.detail.splitlines()[:1])
        is_missing = first.violation is not None and first.violation.at_end
        hit = _setback_notes(result, devices_mentioned_in(reason)) if is_missing else []
        notes = [*hit, *_cut_off(result) * is_missing, *also, *exempt, *beyond]
        return RunVerdict(BAD, f"{ending}, {word} {reason}", notes, judgements, short, hit)
    hit = _setback_notes(result) if ending.startswith("Not") else []
    beyond = beyond if config.actions else []  # who has acted wants to know, however it ends
    if not judgements:
        notes = [*hit, f"nothing was checked ({_why_unchecked(config)})", *beyond]
        return RunVerdict(OPEN, ending, notes, (), short, hit)
    ordered = sorted(judgements, key=lambda judgement: judgement.tone != GOOD)
    if blocked := [found for found in judgements if found.outcome == BLOCKED]:
        notes = [str(found) for found in ordered if found.outcome != BLOCKED]
        return RunVerdict(OPEN, f"Blocked: {blocked[0].detail}", [*notes, *beyond], judgements)
    is_good = ordered[-1].tone == GOOD and not (ending.startswith("Not") or _is_cut(result))
    notes = [*hit, *map(str, ordered), *exempt, *beyond]
    return RunVerdict(GOOD if is_good else OPEN, ending, notes, judgements, short, hit)


def describe_actions_beyond_model(
    result: Result, judgements: Sequence[PropertyVerdict], step: int
) -> str:
    """Return in words what a person has done up to a step for which nothing is promised."""
    actions = tuple(action for action in result.config.actions if action.step <= step)
    if not actions:
        return ""
    from emulators.runs.assumptions import describe_broken_assumptions

    config = replace(result.config, actions=actions)
    too_late = _too_late(result, _violated(judgements))
    beyond = describe_untolerated_faults(config, result.statistics, result.emulator.liars, too_late)
    return beyond or describe_broken_assumptions(config, result.emulator, has_failed=True)


def _too_late(result: Result, violated: Sequence[PropertyVerdict]) -> set[str]:
    """Return the kinds of faults that began only after a run had gone wrong, or never."""
    if _is_in_processes(result):
        return set()
    seen = FaultLog.for_run(result.emulator)
    found = (judgement.violation for judgement in violated)
    shown = (violation.events for violation in found if violation and not violation.at_end)
    times = [max(event[1] for event in events) for events in shown if events]
    times += [] if seen.first_failure_time is None else [seen.first_failure_time]
    late = seen.kinds_first_seen_after(min(times)) if times else set()
    has_timed_out = any(port.ticks_ahead for port in result.emulator.ports.values())
    return late if has_timed_out else late | {"timeout"}


def _cut_off(result: Result) -> list[str]:
    """Return a note if the servers of a run were stopped while messages were in transit."""
    count = 0 if _is_in_processes(result) else result.emulator.server_monitor.messages_cut_off
    messages = f"{count} message{'s' * (count > 1)}"
    return [f"the servers were stopped with {messages} in transit (see `lingers`)"] * (count > 0)


def setbacks_of(result: Result, waiting: Collection[int]) -> list[FaultSummary]:
    """Return the crashes and losses of a run in which some devices are left `waiting`."""
    seen = FaultLog.for_run(result.emulator)
    return [*filter(None, [seen.summarize_crashes(), seen.summarize_losses(waiting)])]


def _setback_notes(result: Result, waiting: Collection[int] | None = None) -> list[str]:
    """Return the faults of a run in which some are `waiting`, by default all that still run."""
    if _is_in_processes(result):
        return []
    waiting = result.emulator.standing if waiting is None else waiting
    notes = [setback.text for setback in setbacks_of(result, waiting)]
    liars = result.emulator.liars
    return [*notes, f"{devices(liars)} may lie"] if liars else notes


def judgements_of(result: Result, todos: Sequence[str]) -> list[PropertyVerdict]:
    """Return what each property says of a run so far, in which some parts are left to do.

    Nothing holds of a run that lacks a part or has failed. Unless somebody has asked, neither is
    it blamed for what follows from that.
    """
    emulator, is_unasked = result.emulator, result.config.uses_default_checks
    is_cut = _is_cut(result)
    has_failed = any(failure.fatal and failure.device is not None for failure in result.failures)
    reason = "the program is not implemented yet" if todos else ""
    reason = reason or ("a device has failed" if has_failed else "")
    stuck = is_deadlock(result)
    is_deadlocked = stuck or any(failure.problem == DEADLOCK_PROBLEM for failure in result.failures)

    waived = result.config.workload().waived_properties if result.config.is_live else ()

    def fair(judgement: PropertyVerdict) -> PropertyVerdict:
        if judgement.name.partition("=")[0] in waived and judgement.tone != GOOD:
            return PropertyVerdict(
                judgement.name, judgement.sentence, NOT_JUDGED, CLIENTS_OFF_REASON
            )
        violation, why = judgement.violation, reason if judgement.tone == GOOD else ""
        if judgement.name == "deadlock" and stuck and not todos:
            waiting = violation or Violation("deadlock", judgement.sentence, _waiting(result))
            return replace(judgement, outcome=VIOLATED, detail=waiting.reason, violation=waiting)
        is_too_soon = is_cut and result.config.attack is not None
        if violation and (is_unasked or is_too_soon) and (todos or violation.at_end):
            why = reason or ("the devices wait forever" if is_deadlocked else "")
            why = why or ("the recording ends before the run does" if is_cut else "")
        return (
            PropertyVerdict(judgement.name, judgement.sentence, NOT_JUDGED, why)
            if why
            else judgement
        )

    found = [guard.verdict() for guard in emulator.properties]
    if result.config.finding is None:
        return [*map(fair, found)]
    recorded, *others = found
    if recorded.violation is None:
        return [recorded, *map(fair, others)]
    return [recorded, *(fair(other) for other in others if other.name != recorded.name)]


def _recorded(result: Result, judgements: Sequence[PropertyVerdict]) -> PropertyVerdict | None:
    """Return the violation that the recording of a run has kept, if it is true of the run."""
    return judgements[0] if result.config.finding and judgements[0].violation else None


def is_deadlock(result: Result) -> bool:
    """Return whether a run has ended in a deadlock. Servers with nothing more to do are in none.

    The recording of a search has no clock, and ends as soon as nothing is on its way to those who
    wait for the critical section.
    """
    emulator = result.emulator
    if _is_in_processes(result):
        return False
    if emulator.deadlocked or emulator.stopped_by != "moves" or result.failures:
        return emulator.deadlocked
    section = emulator.critical_section
    is_waiting = (
        section.requests is not None and section.requests.has_waiters and not section.inside
    )
    has_other_cause = any(not violation.at_end for violation in result.violations)
    return is_waiting and not emulator.statistics.in_flight and not has_other_cause


def _is_in_processes(result: Result) -> bool:
    """Return whether a run has happened in real processes, and not as their replay."""
    return result.config.type in REAL_PROCESS_TYPES and not result.config.real_run


def _waiting(result: Result) -> str:
    standing = result.emulator.standing
    return f"{devices(standing)} {wait_or_waits(standing)} forever"


def _deadlock(result: Result) -> str:
    return f"Deadlock: {_waiting(result)}"


def _is_cut(result: Result) -> bool:
    """Return whether a run ends only because its recording, of a search or of steps, does."""
    return result.emulator.stopped_by == "moves" or not getattr(result.emulator, "ended", True)


def _violated(judgements: Sequence[PropertyVerdict]) -> list[PropertyVerdict]:
    """Return the violated ones: first what happened in the run, then what its end lacks."""
    found = [judgement for judgement in judgements if judgement.violation]
    return sorted(found, key=lambda found: bool(found.violation and found.violation.at_end))


def _todos(result: Result) -> list[str]:
    """Return the parts that a run has found missing, or else those still as in a template."""
    return result.todos or untouched_parts(result.config)


def untouched_parts(config: RunConfig) -> list[str]:
    """Return in words which parts of an algorithm are as a template without `todo` has them."""
    with contextlib.suppress(UsageError):  # a class of a notebook has no file
        parts = open_parts(exercise_file(config), config.algorithm)
        return [text for text in parts if UNTOUCHED in text]
    return []


def _ending(result: Result) -> str:
    """Return in words how a run without a failure has ended."""
    if _is_cut(result):
        return "Stopped where the recording ends"
    if not result.ended.startswith("limit"):
        return "Finished"
    number, _, unit = result.ended.removeprefix("limit: ").partition(" ")
    config = result.config
    must_end = config.must_end or "termination" in config.promises
    stopped = "Not finished: stopped" if must_end and not config.is_live else "Stopped"
    shown = f"{int(number):,}" if number.isdecimal() else number
    option = _OPTIONS_OF_LIMITS[unit.split()[0]]
    return f"{stopped} after {shown} {unit} ({option} sets another limit)"


def _failure(result: Result) -> str:
    """Return in words what has made a run fail."""
    emulator, first = result.emulator, result.failures[0]
    failed = {
        failure.device
        for failure in result.failures
        if failure.fatal and failure.device is not None
    }
    if emulator.stopped_by == "fault":
        return "Stopped by a bug in the framework: this says nothing about your program"
    if failed and emulator.stopped_by in ("time", "failure"):
        have = "has" if len(failed) == 1 else "have"
        return f"Stopped: {devices(failed)} {have} failed, and the others did not end"
    if first.problem == DEADLOCK_PROBLEM:
        is_known = is_deadlock(result) and emulator.standing
        return _deadlock(result) if is_known else "Deadlock: the devices wait forever"
    where = "" if first.device is None else f" at device {first.device}"
    return f"Failed{where}: {' '.join(first.problem.split())}"


def _why_unchecked(config: RunConfig) -> str:
    if config.checks == (NO_CHECKS,):
        return f"--check {NO_CHECKS}"
    if not config.promises:
        return f"{config.algorithm} promises nothing"
    return (
        "the other devices run elsewhere"
        if config.uses_default_checks
        else "no property was requested"
    )
