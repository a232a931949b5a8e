"""Answer of a search: one of five verdicts, with its reasons and the counterexample."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from emulators.base.errors import Failure
from emulators.base.phrases import listed
from emulators.base.source_locations import SourceLocation
from emulators.explanation.answer import Why
from emulators.explanation.reporting import as_shown, has_chain, indented, lacks_faults
from emulators.explore.counterexample.schedule_notation import StepSchedule
from emulators.kernel.decisions import Decision
from emulators.properties.property_verdict import (
    BAD,
    GOOD,
    NOTHING_TO_JUDGE,
    OPEN,
    UNDECIDED,
    PropertyVerdict,
    describe_exemptions,
)
from emulators.properties.violation import Violation
from emulators.runs.config import RunConfig
from emulators.runs.replay_hint import replay_hint_lines

HOLDS = "holds in every schedule"
BOUNDED = "holds within bounds"
UNVIOLATED = "no violation found"
UNKNOWN = "cannot tell"
VIOLATED = "violated"
REACHED = "reached"


@dataclass(frozen=True)
class EventLine:
    """One event of a counterexample: what happens, the line of the student's code, the round."""

    text: str
    location: SourceLocation | None = None
    round: int = 0
    is_fault: bool = False


@dataclass
class Counterexample:
    """A run of the program that violates a property, with its schedule and its events.

    `config` with the schedule `parsed_schedule`, or with `decisions`, is the run; `format_report` are its events,
    `recording` is where it was saved, `save_error` why it was not. `prevention` is what would have
    prevented it, in words; `checks` are the names with which a replay shows the violation.
    `broken_assumptions` says what happens in it that the algorithm is not meant for; `overdue` is the part
    of that which says that a device takes a slow message for a lost one. `replay_config` is the
    configuration that repeats the run by itself, where `config` does not; `why` is its chain.
    """

    violation: Violation
    parsed_schedule: StepSchedule
    config: RunConfig
    lines: list[EventLine] = field(default_factory=list)
    message_event_count: int = 0
    decisions: tuple[Decision, ...] = ()
    prevention: str = ""
    recording: Path | None = None
    save_error: str = ""
    checks: tuple[str, ...] = ()
    broken_assumptions: str = ""
    delay_warning: str = ""
    replay_config: RunConfig | None = None
    why: Why | None = None

    def trace_causes(self) -> Why:
        """Repeat the run, and return the chain from its violation back to the program."""
        from emulators.explanation.queries import explain

        return explain(self.replay_config or self.config, self.violation)

    @property
    def is_goal(self) -> bool:
        """Whether the run reaches a goal, which is no failure."""
        return self.violation.property.startswith("goal ")

    @property
    def schedule(self) -> str:
        """The schedule as one line of text, as it is typed after ``--schedule``."""
        return str(self.parsed_schedule)


@dataclass
class ExploreAnswer:
    """The answer of a search: a verdict, its reasons, and how many states were visited.

    `states`, `moves` and `depth` are what was seen: different states, moves between them, and the
    most moves on a shortest way. `seconds` is real time. `stop_reason`: what stopped the
    search, if anything did. `completed_runs` are the ends of runs that were seen; `at_end` names properties
    that need one, and `unchecked_end_properties` the same where there was none. `follows_counting_loops`: a verdict depended on the
    end of a long count. `left_out` is what could happen to the program, but not in this search,
    with a hint or none. `judgements` are those of the properties where none is violated; random
    runs have `checked_in_walks` some. `unchecked_note` says in words which promises nobody has looked at.
    `overdue` is that of a counterexample that was set aside for it.
    """

    verdict: str
    because: list[str] = field(default_factory=list)
    asked: list[str] = field(default_factory=list)
    strategy: str = ""
    states: int = 0
    moves: int = 0
    depth: int = 0
    walks: int = 0
    seconds: float = 0.0
    steps: int = 0
    counterexample: Counterexample | None = None
    todos: list[str] = field(default_factory=list)
    stop_reason: str = ""
    completed_runs: int = 0
    end_properties: list[str] = field(default_factory=list)
    unchecked_end_properties: list[str] = field(default_factory=list)
    follows_counting_loops: bool = False
    left_out: dict[str, str] = field(default_factory=dict)
    judgements: list[PropertyVerdict] = field(default_factory=list)
    checked_in_walks: set[str] = field(default_factory=set)
    unchecked_note: str = ""
    delay_warning: str = ""

    @property
    def not_tried(self) -> list[str]:
        """What was left out, in words."""
        return [hint or what for what, hint in self.left_out.items()]

    @property
    def tone(self) -> str:
        """`GOOD` only if the search was complete, and all promises were judged and hold."""
        if self.verdict == VIOLATED:
            return OPEN if self.todos else BAD
        is_whole = self.verdict in (HOLDS, BOUNDED) and not (
            self.stop_reason or self.unchecked_note
        )
        return GOOD if is_whole and {found.tone for found in self.judgements} == {GOOD} else OPEN

    @property
    def interrupted(self) -> bool:
        """Whether Ctrl-C has stopped the search."""
        return self.stop_reason == "interrupted"

    @property
    def holds(self) -> bool:
        """Whether the verdict says that no property was violated."""
        return self.verdict in (HOLDS, BOUNDED, UNVIOLATED)

    def weaken_if_incomplete(self) -> None:
        """Weaken a positive verdict if the exercise is unfinished or the search saw too little."""
        if not self.holds:
            return
        if self.todos:
            self.verdict = UNKNOWN
            self.because = [f"not implemented yet: {text}" for text in self.todos]
        elif self.stop_reason in ("interrupted", "gone") and not self.moves and not self.walks:
            self.verdict = UNKNOWN
            self.because[0] = f"nothing was searched: {self.because[0].partition(':')[0]}"
        elif self.stop_reason in ("states", "time", "memory") and self.depth <= 1:
            self.verdict = UNVIOLATED if self.walks else UNKNOWN
            what = (
                f"only {self.walks:,} random runs were tried"
                if self.walks
                else "nothing was searched"
            )
            self.because[0] = f"{what}: there are too many schedules, and time or memory ran out"

    def dismiss_if_too_delayed(self) -> None:
        """Change a violation to `unknown` if its run is slower than the algorithm is meant for."""
        example = self.counterexample
        if self.verdict == VIOLATED and example is not None and example.delay_warning:
            self.verdict, self.counterexample = UNKNOWN, None
            self.delay_warning = f"{example.delay_warning}; --type async shows that run"
            self.because = [self.delay_warning]

    def note_fallback_to_rounds(self, overdue: str) -> None:
        """Say why this search had rounds, which nobody has asked for."""
        if self.counterexample is None:
            self.verdict = BOUNDED if self.verdict == HOLDS else self.verdict
            self.because.append(f"searched in rounds, because {overdue}")

    def weaken_if_doubtful(self, doubts: list[str]) -> None:
        """Change a positive verdict to `unknown` if there are doubts about a property."""
        if self.holds and doubts:
            self.verdict, self.because = UNKNOWN, [*doubts, *self.because]

    def weaken_if_no_run_ended(self, at_end: list[str], is_asked: bool = True) -> None:
        """Note that no run came to its end, where the properties `at_end` are judged.

        If they were asked for, the verdict is `unknown`.
        """
        self.end_properties = at_end
        if not self.holds or not at_end or self.completed_runs:
            return
        ever = "ever reaches" if self.verdict == HOLDS else "reached"
        within = "" if self.verdict == HOLDS else " within these bounds"
        why = f"checked at the end of a run, and no run {ever} its end{within}"
        self.unchecked_end_properties = at_end
        self.judgements = [
            PropertyVerdict(found.name, found.sentence, UNDECIDED, f"it is {why}")
            if found.name in at_end
            else found
            for found in self.judgements
        ]
        if is_asked:
            self.because.insert(0, f"{listed(at_end)} {'is' if len(at_end) == 1 else 'are'} {why}")
            self.verdict = UNKNOWN

    def weaken_if_vacuous(self) -> None:
        """Change a positive verdict to `unknown` if no property had anything to judge."""
        asked = [found for found in self.judgements if found.name != "no_failure"]
        if self.holds and {found.outcome for found in asked} == {NOTHING_TO_JUDGE}:
            self.verdict, self.because = UNKNOWN, ["; ".join(map(str, asked)), *self.because]


def format_report(
    answer: ExploreAnswer, with_run: bool = True, in_full: bool = False
) -> Iterator[str]:
    """Return the lines that `explore` prints before its verdict: what was found, or the bounds."""
    example = answer.counterexample
    if example is not None:
        yield from _run(example, in_full) if with_run and example.lines else ()
        yield from _found(answer.verdict, example, example.why if with_run else None)
        return
    is_unknown = answer.verdict == UNKNOWN
    if is_unknown and answer.unchecked_end_properties:
        yield _summary(answer, [found for found in answer.judgements if found.tone == GOOD])
    yield from (f"  {reason}" for reason in answer.because[is_unknown:])
    if answer.holds:
        yield from (f"  not tried: {hint}" for hint in answer.left_out.values() if hint)


def _run(example: Counterexample, in_full: bool) -> Iterator[str]:
    """Return the events of a counterexample: all, or beside a chain the faults that it lacks.

    A livelock speaks of the last moves, and so needs them.
    """
    events = [*enumerate(example.lines, start=1)]
    if in_full or example.violation.property == "livelock" or not has_chain(example.why):
        yield "The run:"
    else:
        length = f"{len(events):,} event{'s' * (len(events) > 1)}"
        yield f"The run has {length} (see --show-all)."
        faults = [(number, line) for number, line in events if line.is_fault]
        events = faults if lacks_faults(example.why, len(faults)) else []
        yield from ["  Its faults:"] * bool(events)
    width, shown = max((len(line.text) for _, line in events), default=0), 0
    for number, line in events:
        if line.round != shown:
            shown = line.round
            yield f"## ROUND {shown} ##"
        yield f"  {number:3}  {line.text:{min(width, 60)}}  {format_source_line(line.location)}".rstrip()


def format_verdict(answer: ExploreAnswer) -> str:
    """Return the last line of `explore`: what was found, and what was left out."""
    example = answer.counterexample
    if example is not None:
        name, reason = example.violation.property, " ".join(example.violation.reason.split())
        if answer.verdict == REACHED:
            return f"The goal is reached: {name.removeprefix('goal ')}"
        if answer.todos:
            return f"Not implemented yet: {'; '.join(answer.todos)}"
        what = _FOUND.get(name, f"{name} is violated")
        return "; ".join(filter(None, [f"{what}: {reason}", example.broken_assumptions]))
    if answer.verdict == VIOLATED:  # by code that cannot be interrupted, so there is no run
        return f"Failed: {answer.because[0]}"
    if answer.verdict == UNKNOWN:
        return f"Cannot tell: {answer.because[0]}"
    left = [*answer.left_out]
    if answer.verdict != HOLDS and left:
        left.insert(0, "schedules beyond the bounds above")
    untried = f"{', '.join(left[:-1])} and {left[-1]} were not tried" if left else ""
    notes = [describe_exemptions(*answer.judgements), answer.unchecked_note, untried]
    sentences = (f"{note[0].upper()}{note[1:]}." for note in notes if note)
    return " ".join([_summary(answer, answer.judgements), *sentences])


_FOUND = {"deadlock": "Deadlock", "no_failure": "Failed"}


def _summary(answer: ExploreAnswer, judgements: list[PropertyVerdict]) -> str:
    """Return in words how much was searched, and what was found of some properties."""
    results = (
        _result_of(found.name, answer.verdict == HOLDS) if found.tone == GOOD else f"{found}."
        for found in sorted(judgements, key=lambda found: found.tone != GOOD)
    )
    return " ".join([f"{_searched(answer)}.", *results])


def _searched(answer: ExploreAnswer) -> str:
    """Return in words how much was searched."""
    if not answer.states and not answer.walks:
        return "Found nothing wrong"
    complete = "everything" if answer.verdict == HOLDS else "everything within bounds"
    is_part = answer.stop_reason or (answer.walks and answer.verdict != HOLDS)
    what = f"Searched {'a part' if is_part else complete}"
    walks = f" and {answer.walks:,} random run{'s' * (answer.walks > 1)}" if answer.walks else ""
    return f"{what}: {format_state_count(answer.states)}{walks} in {answer.seconds:.1f} s"


def format_state_count(count: int) -> str:
    """Return ``1 state`` or ``2,000 states``."""
    return f"{count:,} state{'s' * (count != 1)}"


def _result_of(check: str, complete: bool) -> str:
    """Return in words that a property was not violated."""
    if check in _NONE:
        return f"No {_NONE[check]}{'' if complete else ' found'}."
    return f"{check} {'holds' if complete else 'is not violated'}."


_NONE = {"deadlock": "deadlock", "no_failure": "failure"}


def _found(verdict: str, example: Counterexample, why: Why | None) -> Iterator[str]:
    """Return lines that say what is wrong with a run, and how to see it again."""
    violation = example.violation
    name, reason, sentence = violation.property, violation.reason, violation.sentence
    if verdict == REACHED:
        yield f"Reached: {name.removeprefix('goal ')}"
        yield f"  {reason}"
    elif name == "deadlock":
        yield f"Found a deadlock: {reason}"
    elif name in _OF_DEVICES:
        yield f"Found a run in which {reason}"
    else:
        own = sentence.startswith("In every state: ")  # a condition of the user's own
        yield f"Found a run that violates {name}{'' if own else f': {sentence}'}"
        yield f"  {reason}"
    if (failure := _failure(violation)) and not (why and why.lines):
        yield from failure.location_lines
    yield from indented(why.text() if why else ())
    if violation.hint:
        yield f"  try: {violation.hint}"
    if example.prevention:
        yield f"This does not happen {example.prevention}."
    if example.recording is not None:
        yield from replay_hint_lines(example.recording, example.config.exercises, example.checks)


def _failure(violation: Violation) -> Failure | None:
    """Return the failure of a device that a violation consists in, or None."""
    subject = violation.events[-1][3] if violation.events else None
    return subject if isinstance(subject, Failure) else None


_OF_DEVICES = ("no_failure", "termination", "can_finish", "livelock")
"""Properties whose violations begin with the devices that are concerned."""


def format_source_line(place: SourceLocation | None) -> str:
    """Return file, line number and text of a line of the student's code."""
    if place is None:
        return ""
    return f"{Path(place.file).name}:{place.line}  {place.source}"


def answer_to_json(answer: ExploreAnswer) -> dict[str, Any]:
    """Return an answer as a dictionary that can be written as JSON."""
    example = answer.counterexample
    return {
        "verdict": answer.verdict,
        "because": answer.because,
        "asked": answer.asked,
        "not_tried": answer.not_tried,
        "properties": [judgement.as_dict() for judgement in answer.judgements],
        "tone": answer.tone,
        "text": format_verdict(answer),
        "strategy": answer.strategy,
        "states": answer.states,
        "moves": answer.moves,
        "depth": answer.depth,
        "walks": answer.walks,
        "seconds": round(answer.seconds, 3),
        "counterexample": None if example is None else _example_as_dict(example),
    }


def _example_as_dict(example: Counterexample) -> dict[str, Any]:
    violation = example.violation
    place = failure.place if (failure := _failure(violation)) else None
    return {
        "property": violation.property,
        "sentence": violation.sentence,
        "reason": violation.reason,
        "hint": violation.hint,
        "file": place.file if place else None,
        "line": place.line if place else None,
        "messages": example.message_event_count,
        "events": [
            {
                "text": line.text,
                "file": line.location.file if line.location else None,
                "line": line.location.line if line.location else None,
            }
            for line in example.lines
        ],
        "change": example.prevention,
        "schedule": example.schedule,
        "recording": str(example.recording) if example.recording else None,
        **({} if example.is_goal else {"why": as_shown(example.why, place).as_dict()}),
    }
