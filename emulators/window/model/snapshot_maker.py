"""Takes snapshots: the description of the present step, with the branches and messages of a run."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import takewhile

from msgspec.structs import replace

from emulators.base.device_names import with_names
from emulators.base.time_units import NEVER
from emulators.explanation.answer import Why
from emulators.runs.config import OWN_CLOCKS_LABEL
from emulators.runs.run import RunConfig
from emulators.runs.stepping.stepper import Branch, Stepper
from emulators.visualization.description import EventRow
from emulators.visualization.failure.chain_focus import focus_on_chain
from emulators.visualization.lookahead import Lookahead
from emulators.visualization.sentences import collect_device_names
from emulators.window.model.refusals import refusals_of_run
from emulators.window.model.snapshot import BranchView, MessageInTransit, Snapshot


class SnapshotMaker:
    """Creates snapshots, each with the events that the one before has not had.

    `ends` has the position of the end of each branch that has reached one, and `chains` that of the
    failure of each that has been explained. `undone` are the branches that Undo has left.
    Unless it `shows_code`, a failure has only its headline, because its report quotes the program.
    """

    def __init__(self) -> None:
        self.lookahead = Lookahead()
        self.ends: dict[int, int] = {}
        self.chains: dict[Branch, Why] = {}
        self.undone: set[int] = set()
        self.shows_code = False
        self._rows: Sequence[EventRow] = ()
        self._count = 0
        self._texts: dict[int, str] = {}
        self._transit: dict[int, MessageInTransit] = {}

    def snapshot(self, config: RunConfig, stepper: Stepper, output: str, slow: bool) -> Snapshot:
        """Return the snapshot of a run at its present position; a `slow` one may go back soon."""
        emulator = stepper.emulator
        step = self.lookahead.describe_step(config, stepper, stepper.position, hurried=not slow)
        if step.is_focused and (why := self.chains.get(stepper.branch)):
            step = focus_on_chain(step, self.lookahead.rows, why)
        kept, events = self._new_events(self.lookahead.rows, step.rows)
        failure = self.lookahead.findings.failure
        if stepper.ended:
            self.ends[stepper.branch.number] = stepper.position
        done = [action for action in stepper.branch.actions if action.step <= stepper.position]
        names = collect_device_names(step.devices)
        return Snapshot(
            step=step,
            round=emulator.number_of_rounds,
            synchronous=emulator.synchronous,
            kept=kept,
            events=events,
            waiting=self._in_transit(stepper, names),
            failures=tuple(
                failure.text if self.shows_code else failure.headline
                for failure in emulator.failures
            ),
            branches=_branches(stepper, self.undone, names),
            branch=stepper.branch.number,
            output=output,
            seed=stepper.branch.seed,
            files=dict(self.lookahead.files),
            title=config.algorithm,
            about=_about(config, stepper),
            failure_step=-1 if failure is None else failure.step,
            end=self.ends.get(stepper.branch.number, -1),
            refusals=refusals_of_run(emulator),
            by_hand=any(action.kind == "live" for action in done),
            is_live=stepper.is_live and not stepper.ended,
            is_waiting=stepper.is_waiting,
            has_clock=not emulator.timing.is_scheduled,
        )

    def _new_events(self, rows: Sequence[EventRow], count: int) -> tuple[int, tuple[EventRow, ...]]:
        """Return how many of the events that were told stay, and the others up to `count`."""
        kept = min(self._count, count)
        if rows is not self._rows:
            pairs = zip(self._rows[:kept], rows, strict=False)
            kept = sum(1 for _ in takewhile(lambda pair: _is_same(*pair), pairs))
            self._transit.clear()
        self._rows, self._count = rows, count
        events = tuple(rows[kept:count])
        self._texts.update({event.message: event.text for event in events})
        return kept, events

    def _in_transit(
        self, stepper: Stepper, names: Mapping[int, str]
    ) -> tuple[MessageInTransit, ...]:
        known, self._transit = self._transit, {}
        for pending in stepper.waiting():
            serial, envelope = pending.serial, pending.envelope
            before, arrives = known.get(serial), NEVER if pending.is_held else envelope.arrives
            if before is None or (before.ready, before.arrives) != (pending.ready, arrives):
                ends, text = (
                    (envelope.sender, int(envelope.destination)),
                    self._texts.get(serial, ""),
                )
                times = envelope.sent, arrives
                before = MessageInTransit(serial, *ends, text, pending.ready, names, *times)
            self._transit[serial] = before
        return tuple(self._transit.values())


def _about(config: RunConfig, stepper: Stepper) -> str:
    kind = "sync" if stepper.emulator.synchronous else "async"
    kind = OWN_CLOCKS_LABEL if config.has_own_clocks else kind
    devices = len(stepper.emulator.ports)
    about = (
        f"{devices} devices, {kind}, seed {stepper.branch.seed} · {config.declared_lecture.title}"
    )
    return f"live · {about}" if stepper.is_live and not stepper.ended else about


def _is_same(event: EventRow, other: EventRow) -> bool:
    """Return whether two events are equal, but for lines of code, which only some know."""
    return event == other or replace(event, line=other.line) == other


def _branches(
    stepper: Stepper, undone: set[int], names: Mapping[int, str]
) -> tuple[BranchView, ...]:
    return tuple(
        BranchView(
            branch.number,
            0 if branch.parent is None else branch.parent.number,
            branch.fork_step,
            branch.steps,
            with_names(branch.title, names),
            branch.number in undone and branch is not stepper.branch,
        )
        for branch in stepper.branches()
    )
