"""Takes the snapshots of a window's run, in the thread of that run."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from emulators.engine.simulation.stepping_emulator import PendingMessage, SteppingEmulator
from emulators.execution.runs.config import OWN_CLOCKS_LABEL, exercise_file
from emulators.execution.runs.run import RunConfig
from emulators.execution.runs.stepping.live_offer import find_reason_to_go_live
from emulators.execution.runs.stepping.stepper import Branch, Stepper
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.time_units import NEVER
from emulators.support.base.traversal import common_prefix_length
from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.window.model.refusals import list_run_refusals
from emulators.ui.window.model.snapshot import (
    NO_BRANCH,
    NO_STEP,
    BranchView,
    MessageInTransit,
    Snapshot,
)
from emulators.views.explanation.answer import Why
from emulators.views.visualization.description import EventRow, Place, Step
from emulators.views.visualization.failure.chain_focus import focus_on_chain
from emulators.views.visualization.lookahead import Lookahead, build_current_result
from emulators.views.visualization.sentences import collect_device_names


class SnapshotMaker:
    """Takes snapshots. Each has only the events that the window lacks after the previous one."""

    def __init__(self) -> None:
        self.lookahead = Lookahead()
        self.end_positions: dict[int, int] = {}
        """For the number of each branch that has been run to its end, the position of that end."""
        self.failure_explanations: dict[Branch, Why] = {}
        self.undone_branches: set[int] = set()
        """The numbers of the branches that the user has left by Undo."""
        self.shows_code = False
        """Without this, a failure has only its headline, because its report quotes the program."""
        self._program_versions: dict[int, ProgramVersion] = {}
        """The source of each branch, by the `id` of its compiled program, which its forks share."""

        # What the window knows from the previous snapshots.
        self._previous_rows: Sequence[EventRow] = ()
        self._previous_row_count = 0
        self._message_texts: dict[int, str] = {}
        self._messages_in_transit: dict[int, MessageInTransit] = {}

    def start_run(self, stepper: Stepper) -> None:
        """Forget the branches of the previous run, because this stepper has replaced it."""
        self.undone_branches = set()
        self.end_positions = {}
        self._remember_end(stepper)

    def remember_program(self, config: RunConfig, branch: Branch) -> None:
        """Keep the source of the program that a branch has just loaded, as it may be edited."""
        file = exercise_file(config).resolve()
        self._program_versions[id(branch.program)] = ProgramVersion.read(file)

    def take_snapshot(
        self, config: RunConfig, stepper: Stepper, output: str, slow: bool
    ) -> Snapshot:
        """Return a snapshot of a run at its current position, where it has printed `output`.

        If the run is `slow`, the user may soon go back, so the previous steps are described too.
        """
        emulator = stepper.emulator
        step = self._describe_current_step(config, stepper, hurried=not slow)
        kept_event_count, new_events = self._take_new_events(self.lookahead.rows, step.rows)
        failure = self.lookahead.findings.failure
        device_names = collect_device_names(step.devices)
        reason_to_go_live = find_reason_to_go_live(stepper)
        self._remember_end(stepper)
        return Snapshot(
            step=step,
            kept_event_count=kept_event_count,
            events=new_events,
            waiting=self._list_messages_in_transit(stepper, device_names),
            failures=self._format_failures(config, emulator),
            branches=self._list_branches(stepper, device_names),
            branch=stepper.branch.number,
            output=output,
            seed=stepper.branch.seed,
            files=dict(self.lookahead.files),
            program=self._program_versions.get(id(stepper.branch.program)),
            title=config.algorithm,
            about=_format_subtitle(config, stepper),
            failure_step=NO_STEP if failure is None else failure.step,
            todo_place=self._find_todo_place(step),
            end=self.end_positions.get(stepper.branch.number, NO_STEP),
            refusals=list_run_refusals(emulator),
            has_been_live=stepper.has_been_live,
            reason_to_go_live=reason_to_go_live and with_names(reason_to_go_live, device_names),
            is_waiting=stepper.is_waiting,
            has_clock=not emulator.timing.is_scheduled,
        )

    def _find_todo_place(self, step: Step) -> Place | None:
        """Return the line of the `todo` that a step reaches, or of the first in the verdict."""
        findings = self.lookahead.findings
        if not findings.todo_places:
            return None
        if step.is_end and findings.verdict is not None and findings.verdict.is_about_todos:
            return next(iter(findings.todo_places.values()))
        for index in reversed(range(step.rows)):
            row = self.lookahead.rows[index]
            if row.step < step.number:
                break
            if row.kind == "todo":
                return findings.todo_places.get(row.text)
        return None

    def _remember_end(self, stepper: Stepper) -> None:
        if stepper.ended:
            self.end_positions[stepper.branch.number] = stepper.position

    def _describe_current_step(self, config: RunConfig, stepper: Stepper, hurried: bool) -> Step:
        """Describe the current step. At a failure that has been explained, highlight its causes."""
        step = self.lookahead.describe_step(config, stepper, stepper.position, hurried=hurried)
        explanation = self.failure_explanations.get(stepper.branch)
        if step.is_focused and explanation is not None:
            return focus_on_chain(step, self.lookahead.rows, explanation)
        return step

    def _take_new_events(
        self, rows: Sequence[EventRow], row_count: int
    ) -> tuple[int, tuple[EventRow, ...]]:
        """Work out how the window's list of events must change to match ``rows[:row_count]``.

        Return the number of leading events that the window can keep, and the events to append. The
        rows are remembered, so that the next call again returns only the difference.
        """
        kept_count = min(self._previous_row_count, row_count)
        if rows is not self._previous_rows:  # They come from a new copy, perhaps of another branch.
            kept_count = _count_common_events(self._previous_rows[:kept_count], rows)
            self._messages_in_transit.clear()
        self._previous_rows = rows
        self._previous_row_count = row_count

        new_events = tuple(rows[kept_count:row_count])
        for event in new_events:
            self._message_texts[event.message] = event.text
        return kept_count, new_events

    def _list_messages_in_transit(
        self, stepper: Stepper, device_names: Names
    ) -> tuple[MessageInTransit, ...]:
        """Return the messages in transit, and remember them for the next snapshot."""
        self._messages_in_transit = {
            pending.serial: self._describe_message(pending, stepper.emulator, device_names)
            for pending in stepper.waiting()
        }
        return tuple(self._messages_in_transit.values())

    def _describe_message(
        self, pending: PendingMessage, run: SteppingEmulator, device_names: Names
    ) -> MessageInTransit:
        envelope = pending.envelope
        arrives = NEVER if pending.is_held else envelope.arrives
        previous = self._messages_in_transit.get(pending.serial)
        obstacle = run.explain_obstacle(pending)
        obstacle = obstacle and with_names(obstacle, device_names)
        status = (pending.ready, arrives, obstacle)
        if previous is not None and (previous.ready, previous.arrives, previous.obstacle) == status:
            return previous
        return MessageInTransit(
            serial=pending.serial,
            source=envelope.sender,
            destination=int(envelope.destination),
            text=self._message_texts.get(pending.serial, ""),
            ready=pending.ready,
            names=device_names,
            sent=envelope.sent,
            arrives=arrives,
            obstacle=obstacle,
        )

    def _format_failures(self, config: RunConfig, emulator: SteppingEmulator) -> tuple[str, ...]:
        if not emulator.failures:
            return ()
        failures = build_current_result(config, emulator).counted_failures
        return tuple(failure.text if self.shows_code else failure.headline for failure in failures)

    def _list_branches(self, stepper: Stepper, device_names: Names) -> tuple[BranchView, ...]:
        """Return all branches of a stepper, parents before their children."""
        views = []
        for branch in stepper.branches():
            view = BranchView(
                number=branch.number,
                parent=NO_BRANCH if branch.parent is None else branch.parent.number,
                fork_step=branch.fork_step,
                steps=branch.steps,
                title=with_names(branch.title, device_names),
                is_undone=branch.number in self.undone_branches and branch is not stepper.branch,
            )
            views.append(view)
        return tuple(views)


def _format_subtitle(config: RunConfig, stepper: Stepper) -> str:
    """Return a line such as "3 devices, async, seed 7", followed by the title of the lecture."""
    if config.has_own_clocks:
        network = OWN_CLOCKS_LABEL
    elif stepper.emulator.synchronous:
        network = "sync"
    else:
        network = "async"
    device_count = len(stepper.emulator.ports)
    lecture_title = config.declared_lecture.title
    subtitle = f"{device_count} devices, {network}, seed {stepper.branch.seed} · {lecture_title}"
    if stepper.is_live and not stepper.ended:
        return f"live · {subtitle}"
    return subtitle


def _count_common_events(first_rows: Sequence[EventRow], second_rows: Sequence[EventRow]) -> int:
    """Return the length of the common prefix of two lists of events.

    The events' lines of code are ignored, because only some copies of a run record them.
    """
    return common_prefix_length(
        first_rows,
        second_rows,
        lambda first, second: first != second and replace(first, line=second.line) != second,
    )
