"""Sums up a run in one sentence: how it ended, and what its properties found.

The terminal, the JSON output, the window, the exported page and the website all show this verdict,
and none of them forms its own. The searches confirm their counterexamples with it. Start with
`verdict_of`.

The headline names the problem that is most likely to have caused the others. In order, these are an
interruption, a diverged replay, a violation other than a deadlock that the recording stores, an
unfinished part of the exercise, a failure, a deadlock, a flood, and a violated property. Everything
else goes into the notes.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from emulators.engine.events.model import as_event
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.course.templates.stubs import find_stubs
from emulators.execution.properties.describe_violations import devices_mentioned_in
from emulators.execution.properties.fault_log import FaultLog, FaultSummary
from emulators.execution.properties.property_verdict import (
    CLIENTS_OFF_REASON,
    PropertyVerdict,
    all_applicable_hold,
    describe_exemptions,
    describe_left_out,
    drop_unrelated_exemptions,
    summarize_verdicts,
)
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import NO_CHECKS, REAL_PROCESS_TYPES, RunConfig, exercise_file
from emulators.execution.runs.floods import describe_possible_flood, find_flood
from emulators.execution.runs.missed_faults import (
    MissedFault,
    describe_missed_faults,
    find_missed_faults,
)
from emulators.execution.runs.untolerated_faults import (
    NEEDS_ROUNDS,
    NO_OVERTAKING,
    list_untolerated_faults,
)
from emulators.support.base.deadlock_rules import QUIET_PERIOD, UNPROVED_HINT
from emulators.support.base.errors import UsageError
from emulators.support.base.outcomes import (
    BAD,
    BLOCKED,
    FINISHED,
    GOOD,
    NOT_CHECKED,
    NOT_FINISHED,
    NOT_JUDGED,
    OPEN,
    PROGRAM_NOT_IMPLEMENTED,
    VIOLATED,
    describe_nothing_to_check,
    format_not_implemented,
)
from emulators.support.base.phrases import devices, listed, wait_or_waits
from emulators.support.base.source_locations import absolute_path
from emulators.support.bootstrap.file_locations import IN_BROWSER

if TYPE_CHECKING:
    from emulators.execution.runs.prepared_run import Result


class Completion(Enum):
    """What a verdict's `outcome_text` says about the work of the run."""

    FINISHED = auto()
    UNFINISHED = auto()
    """The run should have finished, but has not."""
    UNSTATED = auto()
    """It says something else, such as that the run was stopped or has ended with an error."""


class HeadlineForm(Enum):
    """Whether a verdict's headline begins with the `outcome_text`, and what follows it."""

    OUTCOME_ONLY = auto()
    OUTCOME_AND_PROBLEM = auto()
    OTHER = auto()


@dataclass(frozen=True)
class RunVerdict:
    """The verdict of a run. `str(verdict)` joins the headline and the notes into one sentence."""

    tone: str
    """`GOOD`, `BAD` or `OPEN`. `GOOD` means that some property holds, and that any other had
    nothing to check. `BAD` gives the run the exit status 1.
    """
    headline: str
    notes: Sequence[str] = ()
    """Phrases that support or qualify the headline."""
    judgements: Sequence[PropertyVerdict] = ()
    """The verdict of each property."""
    outcome_text: str = ""
    """A short form of how the run ended, such as "Finished", if the headline says that."""
    setback_notes: Sequence[str] = ()
    """Those of the notes on lost messages, and on crashed, Byzantine and unchecked devices."""
    property_notes: Sequence[str] = ()
    """Those of the notes that sum up the properties, in a run that has violated none."""
    counted_property_notes: Sequence[str] = ()
    """What the `property_notes` say, without the names of the properties."""
    limit_hint: str = ""
    """How to change the limit at which the run stopped, if the headline leaves that out."""
    remedy: str | None = None
    """Which action may let a stepped run go on that has got stuck. It is also one of the notes if
    the user has acted."""
    excuse: str = ""
    """The note on what the checks assume, if the run has failed and has gone beyond that."""
    shown_excuse: str = ""
    """What the `excuse` says, in the words of a window or a page."""
    caveat: str = ""
    """Why a `GOOD` verdict is not shown in green, such as a device that was not checked."""
    flood: Violation | None = None
    """The flood that the headline reports."""
    missed_faults: Sequence[MissedFault] = ()
    """The requested faults that never happened, which a note names."""
    is_about_todos: bool = False
    """Whether the headline lists the parts that are not implemented yet."""
    is_from_report: bool = False
    """Whether the first of the `judgements` is the violation that a report on the run names."""
    completion: Completion = Completion.UNSTATED
    headline_form: HeadlineForm = HeadlineForm.OTHER
    violation_notes: Sequence[str] = ()
    """Those of the notes that list the names of violated properties."""

    def __str__(self) -> str:
        if not self.notes:
            return self.headline
        # A colon introduces the notes, unless the headline is a problem or has a colon already.
        is_problem = self.tone == BAD and self.headline_form is not HeadlineForm.OUTCOME_ONLY
        separator = "; " if is_problem or ": " in self.headline else ": "
        sentence = f"{self.headline}{separator}{'; '.join(self.notes)}"
        if self.property_notes and not sentence.endswith((".", "?")):
            sentence += "."
        return sentence

    @property
    def shown_tone(self) -> str:
        """The tone whose color the verdict has."""
        return OPEN if self.tone == GOOD and self.caveat else self.tone

    def reword_outcome(self, outcome_text: str) -> RunVerdict:
        """Return the verdict with another `outcome_text`, with which its headline must begin."""
        assert self.headline_form is not HeadlineForm.OTHER
        headline = outcome_text + self.headline[len(self.outcome_text) :]
        return replace(self, headline=headline, outcome_text=outcome_text)

    def without_property_names(self) -> RunVerdict:
        """Return the verdict as a window or a page shows it, with the properties only counted.

        A name is meant for ``--check``, and may not fit into a sentence.
        """
        notes = [note for note in self.notes if note not in self.violation_notes]
        notes = [self.shown_excuse if note == self.excuse else note for note in notes]
        if not self.property_notes or self.property_notes[0] not in notes:
            return replace(self, notes=notes)
        start = notes.index(self.property_notes[0])
        notes[start : start + len(self.property_notes)] = self.counted_property_notes
        return replace(self, notes=notes, property_notes=self.counted_property_notes)

    def as_dict(self) -> dict[str, Any]:
        """Return the tone and the sentence as a dictionary for JSON."""
        return {"tone": self.tone, "text": str(self)}


def verdict_of(result: Result, judgements: Sequence[PropertyVerdict] | None = None) -> RunVerdict:
    """Return the verdict of a run that is over.

    To let only some of its properties count, pass that part of what `judgements_of` returns.
    """
    verdict = _base_verdict(result, judgements)
    name_devices = result.name_devices_in
    return replace(
        verdict,
        headline=name_devices(verdict.headline),
        notes=[name_devices(note) for note in verdict.notes],
        violation_notes=[name_devices(note) for note in verdict.violation_notes],
        setback_notes=[name_devices(note) for note in verdict.setback_notes],
        property_notes=[name_devices(note) for note in verdict.property_notes],
        counted_property_notes=[name_devices(note) for note in verdict.counted_property_notes],
        excuse=name_devices(verdict.excuse),
        shown_excuse=name_devices(verdict.shown_excuse),
        caveat=name_devices(verdict.caveat),
    )


def _with_open_work(verdict: RunVerdict, result: Result) -> RunVerdict:
    """Add notes on the clients that have given up, and on the user's unfinished requests.

    Unless the verdict already reports a worse problem, these notes come first, and "Finished"
    becomes "Not finished".
    """
    if is_cut_short(result):
        return verdict
    notes = []
    clients = [] if verdict.tone == BAD else _find_clients_that_gave_up(result)
    if clients:
        notes.append(f"{devices(clients)} gave up waiting")
    if result.config.user_actions:
        for index, task in result.emulator.open_requests():
            notes.append(f"device {index} has not finished your request to {task}")
    is_blocked = any(judgement.outcome == BLOCKED for judgement in verdict.judgements)
    if not notes or verdict.tone == BAD or is_blocked:
        return replace(verdict, notes=[*verdict.notes, *notes])
    is_over = result.outcome == "done"
    if is_over and verdict.headline_form is HeadlineForm.OUTCOME_ONLY:
        verdict = replace(verdict.reword_outcome(NOT_FINISHED), completion=Completion.UNFINISHED)
    # A request that a limit has cut off might still have been answered.
    tone = _tone_of_unfinished_run(result) if clients or is_over else OPEN
    return replace(verdict, tone=tone, notes=[*notes, *verdict.notes])


def _with_missed_faults(verdict: RunVerdict, result: Result) -> RunVerdict:
    """Add a note on the requested faults that never happened, unless they may yet happen."""
    faults = [] if is_cut_short(result) else find_missed_faults(result)
    if not faults:
        return verdict
    note = describe_missed_faults([fault.text for fault in faults])
    caveat = verdict.caveat or "a requested fault never happened"
    return replace(verdict, notes=[*verdict.notes, note], missed_faults=faults, caveat=caveat)


def _with_remedy(
    verdict: RunVerdict, result: Result, violated: Sequence[PropertyVerdict]
) -> RunVerdict:
    """If devices have only waited in vain, add the action that may let them go on."""
    has_error = any(failure.kind != "deadlock" for failure in result.failures)
    has_done_wrong = any(
        judgement.violation and not judgement.violation.at_end and judgement.name != "deadlock"
        for judgement in violated
    )
    is_blocked = any(judgement.outcome == BLOCKED for judgement in verdict.judgements)
    is_unfinished = _should_have_ended(result) or verdict.completion is Completion.UNFINISHED
    has_waited = is_blocked or is_unfinished or is_deadlock(result)
    if not has_waited or has_error or has_done_wrong:
        return verdict
    remedy = _suggest_remedy(result)
    if remedy is None or not result.config.user_actions:
        return replace(verdict, remedy=remedy)
    return replace(verdict, notes=[*verdict.notes, remedy], remedy=remedy)


def _suggest_remedy(result: Result) -> str | None:
    run = result.emulator
    if not run.in_steps or is_cut_short(result) or not run.running_ports():
        return None
    if result.config.comes_from_case or result.has_stored_violation:
        return None  # The program has to cope with these faults.
    from emulators.engine.simulation.stepping_emulator import SteppingEmulator
    from emulators.execution.runs.quiet_runs import suggest_remedy

    assert isinstance(run, SteppingEmulator)
    return suggest_remedy(run)


def _tone_of_unfinished_run(result: Result) -> str:
    """Return the tone of a run that should have ended: bad, unless the user wants no verdict."""
    return OPEN if result.config.checks == (NO_CHECKS,) else BAD


def _find_clients_that_gave_up(result: Result) -> list[int]:
    """Ask each device, by the method that the lecture names, whether it has given up."""
    method_name = result.config.declared_lecture.gave_up
    if not method_name:
        return []
    clients = []
    for device in result.devices:
        with contextlib.suppress(Exception):  # Only clients have it, and students may change them.
            if getattr(device, method_name)():
                clients.append(device._id)
    return clients


def _base_verdict(result: Result, judgements: Sequence[PropertyVerdict] | None) -> RunVerdict:
    """Return a verdict whose headline is the problem that most likely caused the others.

    The likeliest causes are tested first. A violation that is stored in a replayed recording ranks
    high, and any other violation comes last.
    """
    todos = unfinished_parts(result)
    if judgements is None:
        judgements = judgements_of(result, todos)
    judgements = _with_unchecked_deadlock(judgements, result)
    violated = _violated_properties(judgements)
    # A deadlock is left out, because the verdict reports it separately.
    names = listed(judgement.name for judgement in violated if judgement.name != "deadlock")
    violation_notes = [f"{VIOLATED}: {names}"] if names else []

    if result.outcome == "interrupted":
        headline = "Interrupted: these are the results so far"
        tone = BAD if violated else OPEN
        return RunVerdict(
            tone, headline, violation_notes, judgements, violation_notes=violation_notes
        )
    if result.departure:
        headline = "The replay departs from its recording"
        return RunVerdict(
            BAD, headline, violation_notes, judgements, violation_notes=violation_notes
        )
    recorded = _recorded_violation(result, judgements)
    if todos and (recorded is None or recorded.name == "deadlock"):
        return _unfinished_verdict(result, judgements, todos, violation_notes)

    is_proved_deadlock = not result.failures and is_deadlock(result)
    is_violated_before_stall = _has_stalled(result) and any(
        judgement.violation and not judgement.violation.at_end for judgement in violated
    )
    if is_violated_before_stall or (recorded is not None and not is_proved_deadlock):
        verdict = _violation_verdict(result, judgements)
    elif result.failures and result.failures[0].kind != "deadlock":
        headline = _describe_failure(result)
        verdict = RunVerdict(
            BAD,
            headline,
            violation_notes,
            judgements,
            "Ended with an error",
            violation_notes=violation_notes,
        )
    elif result.failures or is_deadlock(result):
        verdict = _deadlock_verdict(result, judgements, violation_notes)
    elif flood := find_flood(result):
        verdict = _flood_verdict(result, judgements, flood, violation_notes)
    elif violated:
        verdict = _violation_verdict(result, judgements)
    elif failure := result.outdated_failure:
        headline = f"Before the program was changed, this run failed: {failure}"
        verdict = RunVerdict(OPEN, headline, ["grade or search again to check it"], judgements)
    else:
        verdict = _no_violation_verdict(result, judgements)

    verdict = _with_missed_faults(_with_open_work(verdict, result), result)
    verdict = _with_remedy(verdict, result, violated)
    if verdict.tone == BAD:
        verdict = replace(verdict, judgements=drop_unrelated_exemptions(verdict.judgements))
    has_failed = verdict.tone == BAD or verdict.completion is Completion.UNFINISHED
    if has_failed and (phrases := _list_excuses(result.config, result, violated)):
        excuse = _word_excuse(phrases)
        notes = [*verdict.notes, excuse]
        return replace(verdict, notes=notes, excuse=excuse, shown_excuse=_word_for_screen(phrases))
    return verdict


def _unfinished_verdict(
    result: Result,
    judgements: Sequence[PropertyVerdict],
    todos: Sequence[str],
    violation_notes: Sequence[str],
) -> RunVerdict:
    """Return the verdict on an unfinished exercise, which is bad only if something else counts.

    There are `violation_notes` only for the properties that the user has named.
    """
    notes = list(violation_notes)
    if result.counted_failures:
        failure = _describe_failure(result)
        notes.insert(0, failure[:1].lower() + failure[1:])
    elif is_deadlock(result) and not result.excuses_deadlock:
        notes.insert(0, _describe_waiting_devices(result))
    headline = format_not_implemented(*todos)
    tone = BAD if notes else OPEN
    if not notes and (count := _count_violations_behind_todos(result)):
        subject = "1 property is" if count == 1 else f"{count} properties are"
        notes.append(f"{subject} violated, which counts once you delete the todo")
    return RunVerdict(
        tone, headline, notes, judgements, is_about_todos=True, violation_notes=violation_notes
    )


def _count_violations_behind_todos(result: Result) -> int:
    """Count the violations in a run that has called `todo` only in code that the student wrote."""
    from emulators.execution.course.templates.unchanged import UnchangedCode  # for a fast start

    template = UnchangedCode(result.config.lecture)
    calls = [
        (absolute_path(call.file), call.line) for call in result.emulator.todo_locations.values()
    ]
    if not calls or any(template.is_provided_line(file, line) for file, line in calls):
        return 0
    verdicts = [guard.verdict() for guard in result.emulator.properties]
    return sum(verdict.name != "deadlock" for verdict in _violated_properties(verdicts))


def _deadlock_verdict(
    result: Result, judgements: Sequence[PropertyVerdict], violation_notes: Sequence[str]
) -> RunVerdict:
    """Return the verdict of a run that ended in a deadlock, whether or not a failure reports it."""
    setbacks = _describe_setbacks(result)
    if result.failures:
        headline = _describe_failure(result)
        notes = [*setbacks, *violation_notes]
    else:
        headline = f"Deadlock: {_describe_waiting_devices(result)}"
        notes = setbacks
    return RunVerdict(
        BAD,
        headline,
        notes,
        judgements,
        "No device can continue",
        setbacks,
        violation_notes=violation_notes,
    )


def _flood_verdict(
    result: Result,
    judgements: Sequence[PropertyVerdict],
    flood: Violation,
    violation_notes: Sequence[str],
) -> RunVerdict:
    outcome, completion = _describe_outcome(result)
    unread = f"{result.statistics.in_flight:,} messages are still unread"
    return RunVerdict(
        tone=BAD,
        headline=f"{outcome}; {flood.reason}",
        notes=[unread, *violation_notes],
        judgements=judgements,
        outcome_text=outcome,
        flood=flood,
        completion=completion,
        headline_form=HeadlineForm.OUTCOME_AND_PROBLEM,
        violation_notes=violation_notes,
    )


def _violation_verdict(result: Result, judgements: Sequence[PropertyVerdict]) -> RunVerdict:
    """Return the verdict of a run that violated a property, as in "Finished, but ..."."""
    violated = _violated_properties(judgements)
    main_judgement = _recorded_violation(result, judgements) or violated[0]
    reason = main_judgement.detail.splitlines()[0] if main_judgement.detail else ""
    outcome, completion = _describe_outcome(result)
    if completion is Completion.UNFINISHED:
        conjunction = ", and"
    elif ", but " in reason:
        conjunction = ". However,"
    else:
        conjunction = ", but"

    setbacks: list[str] = []
    notes: list[str] = []
    if main_judgement.violation is not None and main_judgement.violation.at_end:
        # Something never happened. A lost message or a crash may be the reason.
        setbacks = _describe_setbacks(result, devices_mentioned_in(reason))
        notes = setbacks + _describe_cut_off_messages(result)
        if result.emulator.deadlock_doubt and all(each.name != "deadlock" for each in violated):
            notes.append(f"deadlock was {NOT_CHECKED}")
    other_names = [judgement.name for judgement in violated if judgement is not main_judgement]
    violation_notes = [f"also {VIOLATED}: {listed(other_names)}"] if other_names else []
    notes += violation_notes
    if exemptions := describe_exemptions(*drop_unrelated_exemptions(judgements)):
        notes.append(exemptions)
        setbacks.append(exemptions)

    return RunVerdict(
        tone=BAD,
        headline=f"{_with_limit_hint(outcome, result)}{conjunction} {reason}",
        notes=notes,
        judgements=judgements,
        outcome_text=outcome,
        setback_notes=setbacks,
        completion=completion,
        headline_form=HeadlineForm.OUTCOME_AND_PROBLEM,
        violation_notes=violation_notes,
    )


def _no_violation_verdict(result: Result, judgements: Sequence[PropertyVerdict]) -> RunVerdict:
    """Return the verdict of a run with neither a failure nor a violation."""
    blocked = [judgement for judgement in judgements if judgement.outcome == BLOCKED]
    if blocked:
        # Devices wait forever, which a property allows. Blocked properties are summarized too, or
        # else the summary could claim that all properties hold. Their own notes are then removed,
        # because they would repeat the headline.
        blocked_notes = {str(judgement) for judgement in blocked}
        notes = [note for note in summarize_verdicts(judgements) if note not in blocked_notes]
        headline = f"{BLOCKED.capitalize()}: {blocked[0].detail}"
        counted_notes = [
            note
            for note in summarize_verdicts(judgements, with_names=False)
            if note not in summarize_verdicts(blocked, with_names=False)
        ]
        return RunVerdict(
            OPEN,
            headline,
            notes,
            judgements,
            property_notes=notes,
            counted_property_notes=counted_notes,
        )

    outcome, completion = _describe_outcome(result)
    is_unfinished = _should_have_ended(result)
    setbacks = _describe_setbacks(result) if is_unfinished else []
    property_notes = summarize_verdicts(judgements)
    notes = setbacks + property_notes
    if possible_flood := describe_possible_flood(result):
        notes.insert(0, possible_flood)
    if not judgements:
        notes.append(f"nothing was checked ({_explain_lack_of_checks(result.config)})")
    # The devices that keep a run from ending may be the very ones that a property exempts.
    if not is_unfinished and (exemptions := describe_exemptions(*judgements)):
        notes.append(exemptions)

    if is_unfinished:
        tone = _tone_of_unfinished_run(result)
    else:
        tone = GOOD if all_applicable_hold(judgements) and not is_cut_short(result) else OPEN
    # A limit that the run was meant to reach is no problem, so its hint stays out of the headline.
    return RunVerdict(
        tone=tone,
        headline=_with_limit_hint(outcome, result) if is_unfinished else outcome,
        notes=notes,
        judgements=judgements,
        outcome_text=outcome,
        setback_notes=setbacks,
        property_notes=property_notes,
        counted_property_notes=summarize_verdicts(judgements, with_names=False),
        limit_hint="" if is_unfinished else _limit_hint(result),
        caveat=_describe_caveat(result, judgements),
        completion=completion,
        headline_form=HeadlineForm.OUTCOME_ONLY,
    )


def _describe_caveat(result: Result, judgements: Sequence[PropertyVerdict]) -> str:
    """Return what the properties have left out, or an empty string."""
    if exempt := {device for judgement in judgements for device in judgement.exempt}:
        return describe_left_out(devices(exempt), len(judgements))
    # Many a run never tests some property. But after a fault, the fault may be the reason.
    statistics = result.statistics
    vacuous_count = sum(judgement.had_nothing_to_check for judgement in judgements)
    if vacuous_count and (statistics.lost or statistics.partitions or statistics.crashes):
        return describe_nothing_to_check(vacuous_count)
    return ""


# -- the faults of a run


def describe_actions_beyond_model(
    result: Result, judgements: Sequence[PropertyVerdict], step: int
) -> str:
    """Return a note if the user's actions up to `step` exceed what the checks assume, or ""."""
    actions = tuple(action for action in result.config.actions if action.step <= step)
    config = replace(result.config, actions=actions)
    if not config.user_actions:
        return ""
    phrases = _list_excuses(config, result, _violated_properties(judgements))
    return result.name_devices_in(_word_for_screen(phrases)) if phrases else ""


def _word_excuse(phrases: Sequence[str]) -> str:
    return f"the checks of this exercise assume {', and '.join(phrases)}"


def _word_for_screen(phrases: Sequence[str]) -> str:
    shown_phrases = ["a synchronous network"] if NEEDS_ROUNDS in phrases else []
    for phrase in phrases:
        if phrase == f"that {NO_OVERTAKING}":  # Deliver next and Pause break it, without any hold.
            shown_phrases.append("that no message arrives late or out of turn")
        elif phrase != NEEDS_ROUNDS:
            shown_phrases.append(phrase)
    return _word_excuse(shown_phrases)


def _list_excuses(
    config: RunConfig, result: Result, violated: Sequence[PropertyVerdict]
) -> list[str]:
    """Return the assumptions of the checks that a failed run has broken."""
    # A test case demands that the program copes with whatever the case itself does.
    is_as_in_case = config.comes_from_case and all(action.ends_story for action in config.actions)
    if config.lecture == NO_LECTURE or is_as_in_case:
        return []
    run = result.emulator
    blameless = _blameless_fault_events(result, violated)
    names = [judgement.name for judgement in violated]
    phrases = list(list_untolerated_faults(config, result.statistics, run.liars, blameless, names))
    if config.user_actions:
        from emulators.execution.runs.assumptions import list_broken_assumptions

        phrases += list_broken_assumptions(config, run)
    if config.becomes_untimed:
        from emulators.execution.runs.counted_rounds import describe_slow_message

        if slow_message := describe_slow_message(config, run):
            phrases.append(slow_message)
    return phrases


def _blameless_fault_events(result: Result, violated: Sequence[PropertyVerdict]) -> set[str]:
    """Return the kinds of fault events that cannot have made a run go wrong.

    A kind is blameless if it first happened after the earliest violation or failure. Timeouts are
    also blameless if none of them had any effect.
    """
    if _ran_in_processes(result):
        return set()
    fault_log = FaultLog.for_run(result.emulator)
    problem_times = []
    for judgement in violated:
        violation = judgement.violation
        if violation is not None and violation.events and not violation.at_end:
            problem_times.append(max(as_event(event).time for event in violation.events))
    if fault_log.first_failure_time is not None:
        problem_times.append(fault_log.first_failure_time)

    blameless: set[str] = set()
    if problem_times:
        blameless.update(fault_log.kinds_first_seen_after(min(problem_times)))
    # When the user makes a device time out early, its clock is set ahead of the others.
    if not any(port.ticks_ahead for port in result.emulator.ports.values()):
        blameless.add("timeout")
    return blameless


def _describe_cut_off_messages(result: Result) -> list[str]:
    """Return a note on the messages that were still in transit when the servers were stopped.

    The result is a list, which is empty if there were no such messages.
    """
    if _ran_in_processes(result):
        return []
    count = result.emulator.server_monitor.messages_cut_off
    if count <= 0:
        return []
    messages = "1 message" if count == 1 else f"{count} messages"
    return [f"the servers were stopped with {messages} in transit (see `lingers`)"]


def setbacks_of(result: Result, waiting: Collection[int]) -> list[FaultSummary]:
    """Return summaries of the crashes and lost messages that may have left devices `waiting`."""
    fault_log = FaultLog.for_run(result.emulator)
    summaries = [fault_log.summarize_crashes(), fault_log.summarize_losses(waiting)]
    return [summary for summary in summaries if summary is not None]


def _describe_setbacks(result: Result, waiting: Collection[int] | None = None) -> list[str]:
    """Return notes on the crashes, losses and Byzantine devices that may explain a stall.

    `waiting` are the devices that made no progress. By default, these are all that have not ended.
    """
    if _ran_in_processes(result):
        return []
    if waiting is None:
        waiting = result.emulator.standing
    notes = [setback.text for setback in setbacks_of(result, waiting)]
    if byzantine_devices := result.emulator.liars:
        notes.append(f"{devices(byzantine_devices)} may lie")
    return notes


# -- the verdicts of the properties


def judgements_of(result: Result, todos: Sequence[str]) -> list[PropertyVerdict]:
    """Return the verdict of each property on the run so far. `todos` are its unfinished parts.

    If the run replays a recording with a stored violation (`config.finding`), the verdict for that
    comes first. If the violation applies, it replaces the verdict of the property with its name.
    """
    adjuster = _JudgementAdjuster(result, todos)
    judgements = [guard.verdict() for guard in result.emulator.properties]
    if not result.has_stored_violation:
        return [adjuster.adjust(judgement) for judgement in judgements]
    recorded, *others = judgements
    if recorded.violation is not None:
        others = [judgement for judgement in others if judgement.name != recorded.name]
    else:  # In an unfinished run, both say that the property is not checked.
        others = [judgement for judgement in others if str(judgement) != str(recorded)]
        if result.outdated_failure:  # There was something to check, so the others are not all.
            recorded = _mark_not_judged(recorded, recorded.detail)
    return [recorded] + [adjuster.adjust(judgement) for judgement in others]


class _JudgementAdjuster:
    """Corrects the verdict of a property with what is known about the run as a whole.

    No property counts as holding in a run that is unfinished or has failed. Unless the user asked
    for the check, neither is the run blamed for a violation that merely follows from that.
    """

    def __init__(self, result: Result, todos: Sequence[str]) -> None:
        self._result = result
        self._has_todos = bool(todos)
        self._is_deadlock = is_deadlock(result)

    def adjust(self, judgement: PropertyVerdict) -> PropertyVerdict:
        """Return the verdict to show for a property, which is usually the property's own."""
        if judgement.tone != GOOD and self._result.config.waives(judgement.name):
            return _mark_not_judged(judgement, CLIENTS_OFF_REASON)

        if judgement.name == "deadlock" and self._result.excuses_deadlock:
            return _mark_not_judged(judgement, PROGRAM_NOT_IMPLEMENTED)

        # The run may have ended in a deadlock that the property itself has not noticed.
        if judgement.name == "deadlock" and self._is_deadlock and not self._has_todos:
            violation = judgement.violation
            if violation is None:
                waiting = _describe_waiting_devices(self._result)
                violation = Violation("deadlock", judgement.sentence, waiting)
            return replace(
                judgement, outcome=VIOLATED, detail=violation.reason, violation=violation
            )

        # Neither an excusable violation nor a success means anything if the program is broken.
        if self._may_excuse(judgement.violation):
            reason = self._why_program_is_broken() or self._why_run_is_incomplete()
        elif judgement.tone == GOOD:
            reason = self._why_program_is_broken()
        else:
            reason = ""
        return _mark_not_judged(judgement, reason) if reason else judgement

    def _may_excuse(self, violation: Violation | None) -> bool:
        """Return whether a violation may be due only to an unfinished program or an incomplete run.

        This is considered for default checks, which the user did not ask for, and for a run that a
        search has cut off.
        """
        if violation is None:
            return False
        config = self._result.config
        is_from_search = config.attack is not None or _is_prefix(config)
        if not config.uses_default_checks and not (is_from_search and is_cut_short(self._result)):
            return False
        return self._has_todos or violation.at_end

    def _why_program_is_broken(self) -> str:
        if self._has_todos:
            return PROGRAM_NOT_IMPLEMENTED
        if _failed_devices(self._result):
            return "a device has failed"
        return ""

    def _why_run_is_incomplete(self) -> str:
        failures = self._result.failures
        if self._is_deadlock or any(failure.kind == "deadlock" for failure in failures):
            return "the devices wait forever"
        if is_cut_short(self._result):
            return "the recording ends before the run does"
        return ""


def _with_unchecked_deadlock(
    judgements: Sequence[PropertyVerdict], result: Result
) -> Sequence[PropertyVerdict]:
    """Add that deadlock was not checked, if so. Every run checks it, even without the property."""
    doubt = result.emulator.deadlock_doubt
    if doubt is None or result.failures or is_deadlock(result):
        return judgements
    from emulators.execution.properties.textbook.deadlock_and_termination import Deadlock

    unchecked = PropertyVerdict("deadlock", Deadlock.sentence, NOT_JUDGED, doubt, UNPROVED_HINT)
    if all(judgement.name != "deadlock" for judgement in judgements):
        return [*judgements, unchecked]
    return [
        unchecked if judgement.name == "deadlock" and not judgement.violation else judgement
        for judgement in judgements
    ]


def _mark_not_judged(judgement: PropertyVerdict, reason: str) -> PropertyVerdict:
    return PropertyVerdict(judgement.name, judgement.sentence, NOT_JUDGED, reason)


def _recorded_violation(
    result: Result, judgements: Sequence[PropertyVerdict]
) -> PropertyVerdict | None:
    """Return the verdict for the violation stored in the run's recording (`config.finding`).

    `judgements` must come from `judgements_of`, which puts that verdict first. Return None if no
    violation is stored, or if it does not apply to this run.
    """
    if not result.has_stored_violation:
        return None
    recorded_verdict = judgements[0]
    if recorded_verdict.violation is None:
        return None
    return recorded_verdict


def _violated_properties(judgements: Sequence[PropertyVerdict]) -> list[PropertyVerdict]:
    """Return the violated properties, the most useful one first."""
    violated = [
        (violation_order(judgement.violation), judgement)
        for judgement in judgements
        if judgement.violation is not None
    ]
    return [judgement for _, judgement in sorted(violated, key=itemgetter(0))]


def violation_order(violation: Violation) -> tuple[bool, bool]:
    """Return a sort key that puts the most informative violation first.

    Violations during the run come first, then those found at its end. Among each of these, a
    violation of termination comes last.
    """
    return violation.at_end, violation.property == "termination"


def _explain_lack_of_checks(config: RunConfig) -> str:
    if config.checks == (NO_CHECKS,):
        return f"--check {NO_CHECKS}"
    if not config.promises:
        return f"{config.algorithm} promises nothing"
    if config.uses_default_checks:  # skipped only in a run on several machines
        return "the other devices run elsewhere"
    return "no property was requested"


# -- how a run ended


def is_deadlock(result: Result) -> bool:
    """Return whether a run ended in a deadlock. Servers that are merely idle do not count."""
    emulator = result.emulator
    if _ran_in_processes(result):
        return False
    if emulator.deadlocked:
        return True
    if result.has_stored_violation:
        # A search can prove a standstill that its run, which ends there, has no time to notice.
        violation = result.properties[0].violation
        return (
            violation is not None and violation.property == "deadlock" and bool(emulator.standing)
        )

    # The searches of earlier releases did not store a deadlock. Their runs are taken to stay as
    # they are after the last move, unless they were cut off because something else went wrong.
    if not emulator.old_rules.deadlock_may_be_guessed:
        return False
    if emulator.stopped_by != "moves" or result.failures or _is_prefix(result.config):
        return False
    if result.config.real_run is not None:  # real processes that were interrupted
        return False
    if any(not violation.at_end for violation in result.violations):
        return False
    return emulator.deadlock_detector.has_stuck_requests(further_ticks=QUIET_PERIOD)


def _is_prefix(config: RunConfig) -> bool:
    plan = config.latest_plan
    return plan is not None and plan.is_prefix


def _ran_in_processes(result: Result) -> bool:
    """Return whether a run took place in real processes, rather than being a replay of one."""
    return result.config.type in REAL_PROCESS_TYPES and result.config.real_run is None


def is_cut_short(result: Result) -> bool:
    """Return whether a run stopped before its end, because there was no more to replay.

    It has used up the moves that a search recorded, it has outlasted the recording of an
    interrupted run, or it is a stepped run that has not reached its last step.
    """
    stopped_by = result.emulator.stopped_by
    has_outlasted = stopped_by == "departed" and not result.departure
    has_ended = getattr(result.emulator, "ended", True)  # only a stepping emulator has `ended`
    return stopped_by == "moves" or has_outlasted or not has_ended


def _failed_devices(result: Result) -> set[int]:
    return {
        failure.device
        for failure in result.failures
        if failure.fatal and failure.device is not None
    }


def unfinished_parts(result: Result) -> list[str]:
    """Return descriptions of the parts of the exercise that are not implemented yet.

    These are the `todo`s that the run reached. If it reached none, they are the parts that the
    student has not changed from the template.
    """
    return result.todos or untouched_parts(result.config)


def untouched_parts(config: RunConfig) -> list[str]:
    """Describe each part of the algorithm that the student has left as it is in the template.

    This finds the unfinished parts of templates that do not mark them with a call of `todo`.
    """
    try:
        file = exercise_file(config)
    except UsageError:  # a class defined in a notebook has no file
        return []
    stubs = find_stubs(config.lecture, file, config.algorithm, config.template)
    return [str(stub) for stub in stubs]


def _describe_outcome(result: Result) -> tuple[str, Completion]:
    """Return how a run without a failure ended, such as "Finished" or "Stopped after ..."."""
    if is_cut_short(result):
        return "Stopped where the recording ends", Completion.UNSTATED
    if _has_stalled(result) and not result.failures[0].is_in_print_result:
        return NOT_FINISHED, Completion.UNFINISHED
    if result.outcome != "limit":
        return FINISHED, Completion.FINISHED

    amount, unit = result.describe_limit()
    if amount.isdecimal():
        amount = f"{int(amount):,}"
    if amount == "1":
        unit = unit.removesuffix("s")
    if _should_have_ended(result):
        return f"{NOT_FINISHED}: stopped after {amount} {unit}", Completion.UNFINISHED
    return f"Stopped after {amount} {unit}", Completion.UNSTATED


def _has_stalled(result: Result) -> bool:
    return bool(result.failures) and result.failures[0].kind == "endless_loop"


def _should_have_ended(result: Result) -> bool:
    """Return whether a limit has stopped a run that was meant to end by itself."""
    if is_cut_short(result) or result.outcome != "limit":
        return False
    # A live run waits for the user's requests, so it is not expected to end by itself.
    return result.config.promises_to_end and not result.config.is_live


def _limit_hint(result: Result) -> str:
    """Return a hint such as "--max-time sets another limit", or "" if no limit ended the run."""
    if is_cut_short(result) or result.outcome != "limit":
        return ""
    if result.config.user_actions and _suggest_remedy(result):
        return ""  # More time would not help.
    if IN_BROWSER:  # The site's buttons and actions take no options.
        return ""
    return f"--max-{result.emulator.stopped_by} sets another limit"


def _with_limit_hint(outcome: str, result: Result) -> str:
    hint = _limit_hint(result)
    return f"{outcome} ({hint})" if hint else outcome


def _describe_failure(result: Result) -> str:
    """Return the headline for a run that has at least one failure."""
    emulator = result.emulator
    if emulator.stopped_by == "fault":  # an internal error, not an injected fault
        return "Stopped by a bug in the framework: this says nothing about your program"

    failed_devices = _failed_devices(result)
    if failed_devices and emulator.stopped_by in ("time", "failure"):
        verb = "has" if len(failed_devices) == 1 else "have"
        return f"Stopped: {devices(failed_devices)} {verb} failed"

    failure = result.failures[0]
    if failure.kind == "deadlock":
        if is_deadlock(result) and emulator.standing:  # Some devices have not finished.
            return f"Deadlock: {_describe_waiting_devices(result)}"
        return "Deadlock: the devices wait forever"
    where = "" if failure.device is None else f" at device {failure.device}"
    problem_on_one_line = " ".join(failure.problem.split())
    return f"Failed{where}: {problem_on_one_line}"


def _describe_waiting_devices(result: Result) -> str:
    """Return a phrase such as "devices 0 and 2 wait forever"."""
    unfinished_devices = result.emulator.standing
    return f"{devices(unfinished_devices)} {wait_or_waits(unfinished_devices)} forever"
