"""The answer of a search: its verdict, the reasons for it, and the counterexample, if any.

A search must never claim more than it has shown. So its first verdict passes through the methods
of `ExploreAnswer`, each of which weakens it for one reason.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path

from emulators.engine.kernel.decisions import Decision
from emulators.execution.properties.property_verdict import PropertyVerdict, all_applicable_hold
from emulators.execution.properties.violation import Violation
from emulators.execution.runs.config import RunConfig, program_digest
from emulators.execution.runs.fingerprint import RunFingerprint
from emulators.search.explore.counterexample.event_list import EventLine
from emulators.search.explore.counterexample.schedule_notation import StepSchedule
from emulators.search.explore.monitors.missing_values import UnevaluatedCondition
from emulators.support.base import outcomes
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.outcomes import BAD, GOOD, NOT_IMPLEMENTED, OPEN, UNDECIDED
from emulators.support.base.phrases import listed
from emulators.views.explanation.answer import Why

HOLDS = "holds in every schedule"
BOUNDED = "holds within bounds"
UNVIOLATED = "no violation found"
UNKNOWN = outcomes.UNDECIDED
VIOLATED = outcomes.VIOLATED
REACHED = "reached"

STATE_LIMITS = ("states", "work")
"""The values of `ExploreAnswer.stop_reason` that a higher limit on states would avoid."""


@dataclass
class Counterexample:
    """A run of the program that violates a property, with its schedule and its events."""

    violation: Violation
    parsed_schedule: StepSchedule
    config: RunConfig
    """Together with either `parsed_schedule` or `decisions`, this determines the run."""
    lines: list[EventLine] = field(default_factory=list)
    """The events of the run."""
    message_event_count: int = 0
    """How often a message is sent or received. This is the size of the counterexample."""
    decisions: tuple[Decision, ...] = ()
    prevention: str = ""
    """What would have prevented the violation, in words."""
    recording: Path | None = None
    """Where the run was saved."""
    save_error: str = ""
    """Why the run could not be saved."""
    checks: tuple[str, ...] = ()
    """The properties that a replay has to check in order to show the violation."""
    broken_assumptions: str = ""
    """What the checks assume and the run breaks, in the words of the run's own verdict."""
    delay_warning: str = ""
    """Says that a slow message is taken for a lost one, if the algorithm rules that out."""
    replay_config: RunConfig | None = None
    """A configuration that repeats the run by itself, if `config` does not."""
    why: Why | None = None
    """The chain of causes, once it has been traced."""
    names: Names = field(default_factory=dict)
    """What the devices are called at the end of the run."""
    lines_before_search: int = 0
    """How many of the `lines` lead to the situation from which the search has started."""
    precedes_search: bool = False
    """Whether the violation has already happened in that situation, or on the way there."""
    is_ordinary_run: bool = False
    """Whether the seed in `config` determines the run, which then has no schedule."""
    is_cut_off: bool = False
    """Whether the run stops with its schedule, and not because all devices have ended or block."""
    is_seen_by_run: bool = True
    """Whether the run's own checks have found the violation, and not only the search."""
    fingerprint: RunFingerprint | None = None
    goal: str | None = None
    """The goal that the run reaches, as the user has written it, if it is about one."""
    violates_condition: bool = False
    """Whether it violates a condition that the user has required of every state."""

    @property
    def one_line_reason(self) -> str:
        """The first line of what has gone wrong, with the names of the devices."""
        return with_names(self.violation.reason, self.names).partition("\n")[0]

    def trace_causes(self) -> Why:
        """Repeat the run, and return the chain of causes from the violation back to the program."""
        from emulators.views.explanation.queries import explain

        return explain(self.build_repeating_config(), self.violation, original=self.fingerprint)

    def build_repeating_config(self) -> RunConfig:
        """Return a configuration whose run is this one, and has its violation."""
        from emulators.execution.runs.recorded_violation import serialize_violation

        config = self.replay_config or self.config
        if self.is_seen_by_run:
            return config
        # A repetition that lacks the violation would be taken for another run.
        return replace(config, finding=serialize_violation(self.violation, program_digest(config)))

    @property
    def is_goal(self) -> bool:
        """Whether the run reaches a goal that the user asked for, which is not a failure."""
        return self.goal is not None

    @property
    def schedule(self) -> str:
        """The schedule as one line of text, as it is typed after ``--schedule``."""
        return str(self.parsed_schedule)


@dataclass
class ExploreAnswer:
    """The answer of a search: a verdict, its reasons, and how much was searched."""

    verdict: str
    because: list[str] = field(default_factory=list)
    """The reasons for the verdict, or its bounds. The main one comes first."""
    asked: list[str] = field(default_factory=list)
    """The names of the properties that were checked."""
    strategy: str = ""
    states: int = 0
    """The number of distinct states that were visited."""
    moves: int = 0
    """The number of transitions between them."""
    depth: int = 0
    """The length of the longest among the shortest paths to these states."""
    walks: int = 0
    """The number of random runs."""
    seconds: float = 0.0
    """How long the search took, in real time."""
    steps: int = 0
    """How many steps of devices were really executed, rather than looked up."""
    counterexample: Counterexample | None = None
    todos: list[str] = field(default_factory=list)
    """The unfinished parts of the exercise that the search has reached."""
    stop_reason: str = ""
    """What stopped the search early, or "" if nothing did.

    It is a limit (``depth``, ``states``, ``work``, ``history``, ``time`` or ``memory``),
    ``interrupted`` for Ctrl-C, or ``gone`` if a process of the search was killed.
    """
    is_complete: bool = False
    """Whether the search has visited every state within the bounds that it was given."""
    completed_runs: int = 0
    """How often the search has seen the end of a run."""
    has_doubts: bool = False
    """Whether the search could not check some property fully, such as one that reads the time."""
    end_properties: list[str] = field(default_factory=list)
    """The properties that only the end of a run can violate."""
    unchecked_end_properties: list[str] = field(default_factory=list)
    """The same properties, if no run has ended."""
    has_uncertain_end: bool = False
    """Whether some run ends in a violation, unless a device does what the search has left out."""
    deadlock_doubt: str | None = None
    """Why the search could have missed a deadlock even in the schedules that it has tried."""
    follows_counting_loops: bool = False
    """Whether the verdict depended on what a device does at the end of a long count."""
    left_out: dict[str, str] = field(default_factory=dict)
    """What could happen to the program but not in this search, each with a hint or ""."""
    judgements: list[PropertyVerdict] = field(default_factory=list)
    """The verdict on each property, if none is violated."""
    checked_in_walks: set[str] = field(default_factory=set)
    """The properties that had something to check in a random run."""
    unevaluated: dict[str, UnevaluatedCondition] = field(default_factory=dict)
    """By name, the conditions that could not be evaluated in any state."""
    uncheckable: dict[str, str] = field(default_factory=dict)
    """By name, a property that has stopped the search because it cannot be checked, and why."""
    missed_goals: list[str] = field(default_factory=list)
    """The goals of a search that has reached none of them, and has found nothing wrong."""
    unchecked_note: str = ""
    """A note that says which promises of the algorithm were not checked."""
    delay_warning: str = ""
    """The `delay_warning` of a counterexample that was dismissed because of it."""
    start: str = ""
    """The situation from which the search has started, such as ``step 12``, if there is one."""

    @property
    def not_tried(self) -> list[str]:
        """A phrase for each thing that the search did not try, such as lost messages.

        Where `left_out` has a hint, which also names the option to try it, the hint is used.
        """
        return [with_option or phrase for phrase, with_option in self.left_out.items()]

    @property
    def tone(self) -> str:
        """How to present the answer: as `GOOD`, as `BAD`, or as `OPEN` (undecided).

        It is `GOOD` only if the search was not stopped early, no promised property was left out,
        and every property holds or had nothing to check. A violation in an unfinished exercise is
        `OPEN` rather than `BAD`.
        """
        if self.verdict == VIOLATED:
            return OPEN if self.todos else BAD
        if self.verdict not in (HOLDS, BOUNDED) or self.stop_reason or self.unchecked_note:
            return OPEN
        return GOOD if all_applicable_hold(self.judgements) else OPEN

    @property
    def is_conclusive(self) -> bool:
        """Whether every property was decided, on more than the first moves of the schedules."""
        is_cut_short = bool(self.stop_reason) and not self.walks
        return self.holds and not is_cut_short and all_applicable_hold(self.judgements)

    @property
    def interrupted(self) -> bool:
        """Whether Ctrl-C has stopped the search."""
        return self.stop_reason == "interrupted"

    @property
    def holds(self) -> bool:
        """Whether the verdict says that no property was violated."""
        return self.verdict in (HOLDS, BOUNDED, UNVIOLATED)

    def weaken_if_incomplete(self, stop_description: str | None) -> None:
        """Weaken a positive verdict if the exercise is unfinished or the search saw too little.

        `stop_description` is the `stop_reason` in words, if there is one.
        """
        if not self.holds:
            return
        was_aborted = self.stop_reason in ("interrupted", "gone")  # by Ctrl-C, or a killed process
        ran_out_of_resources = self.stop_reason in (*STATE_LIMITS, "time", "memory")
        if self.todos:
            self.give_up_as_unfinished()
        elif was_aborted and not self.moves and not self.walks:
            self.verdict = UNKNOWN
            self.because[0] = f"nothing was searched: {stop_description}"
        elif ran_out_of_resources and self.depth <= 1:
            # The search did not even cover all schedules of one move.
            if self.walks:
                self.verdict = UNVIOLATED
                extent = f"only {self.walks:,} random runs were tried"
            else:
                self.verdict = UNKNOWN
                extent = "nothing was searched"
            cause = "time or memory ran out"
            if self.stop_reason in STATE_LIMITS:
                cause = "--states is too low"
            self.because[0] = f"{extent}: {cause}"

    def give_up_as_unfinished(self) -> None:
        """Change any verdict to `UNKNOWN`, with the `todos` as its reasons."""
        self.verdict = UNKNOWN
        self.because = [f"{NOT_IMPLEMENTED}: {text}" for text in self.todos]
        self.counterexample = None
        self.judgements = []
        self.unchecked_end_properties = []

    def dismiss_if_too_delayed(self) -> None:
        """Change a violation to `UNKNOWN` if its run has delays that the algorithm rules out."""
        example = self.counterexample
        if self.verdict == VIOLATED and example is not None and example.delay_warning:
            self.verdict = UNKNOWN
            self.counterexample = None
            self.delay_warning = f"{example.delay_warning}; --type async shows that run"
            # The delay may be incidental, so the user should learn what went wrong.
            self.because = [f"{self.delay_warning}, in which {example.one_line_reason}"]

    def note_fallback_to_rounds(self, overdue: str) -> None:
        """Explain why this search ran in rounds, although the user did not ask for that.

        `overdue` is the `delay_warning` of the asynchronous search that this one replaces.
        """
        if self.counterexample is not None:
            return
        if self.verdict == HOLDS:
            self.verdict = BOUNDED  # Rounds cover only some of the asynchronous schedules.
        self.because.append(f"searched in rounds, because {overdue}")

    def weaken_if_doubtful(self, doubts: list[str]) -> None:
        """Change a positive verdict to `UNKNOWN` if there are any `doubts`.

        Each of these texts is a reason why finding no violation does not prove a property.
        """
        if self.holds and doubts:
            self.verdict = UNKNOWN
            self.because = doubts + self.because

    def weaken_if_blind(self, quiescent_checks: list[str]) -> None:
        """Change a positive verdict to `UNKNOWN` if these checks suffer from a `deadlock_doubt`."""
        doubt = self.deadlock_doubt
        if doubt is None or not quiescent_checks:
            return
        self.weaken_if_doubtful([doubt])
        for index, judgement in enumerate(self.judgements):
            if judgement.name in quiescent_checks:
                self.judgements[index] = replace(judgement, outcome=UNDECIDED, detail=doubt)

    def weaken_if_no_run_ended(self, at_end: list[str], is_asked: bool = True) -> None:
        """Mark the end-of-run properties as undecided if the search has seen no run end.

        `at_end` names the properties that are checked only at the end of a run. They are always
        stored as `end_properties`. If the user chose them (`is_asked`) and no run has ended, a
        positive verdict also becomes `UNKNOWN`.
        """
        self.end_properties = at_end
        if not self.holds or not at_end or self.completed_runs:
            return
        if self.verdict == HOLDS:
            reason = "checked at the end of a run, and no run ever reaches its end"
        else:
            reason = "checked at the end of a run, and no run reached its end within these bounds"
        self.unchecked_end_properties = at_end

        def mark_undecided(judgement: PropertyVerdict) -> PropertyVerdict:
            return PropertyVerdict(judgement.name, judgement.sentence, UNDECIDED, f"it is {reason}")

        self.judgements = [
            mark_undecided(judgement) if judgement.name in at_end else judgement
            for judgement in self.judgements
        ]
        if is_asked:
            verb = "is" if len(at_end) == 1 else "are"
            self.because.insert(0, f"{listed(at_end)} {verb} {reason}")
            self.verdict = UNKNOWN

    def weaken_if_vacuous(self, skipped: Sequence[str] = ()) -> None:
        """Change a positive verdict to `UNKNOWN` if no chosen property had anything to check.

        `skipped` names the chosen properties that a search cannot check.
        """
        # `no_failure` is part of every search, whatever the user has chosen.
        chosen = [judgement for judgement in self.judgements if judgement.name != "no_failure"]
        checkable = [judgement for judgement in chosen if judgement.name not in skipped]
        if self.holds and chosen and all(judgement.had_nothing_to_check for judgement in checkable):
            self.verdict = UNKNOWN
            self.because = ["; ".join(map(str, chosen)), *self.because]
