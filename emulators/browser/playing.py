"""Playing the network: the same run again, in which a student does something at one step."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

import msgspec

from emulators.base.errors import DEADLOCK
from emulators.base.usage_error import UsageError
from emulators.browser.assumptions import broken_assumptions, is_unforeseen
from emulators.browser.continuation import Continuation
from emulators.browser.handles import MOST_SHOWN, Deed, Handle
from emulators.browser.messages import Act, IfStopped, Outcome, Tell
from emulators.check.judgement import BAD
from emulators.cli.commands.run_summary import print_report
from emulators.cli.terminal.presenter import print_last
from emulators.commands.configuration import prepare_data
from emulators.commands.run_result import RunResult
from emulators.feedback.results import Run
from emulators.feedback.verdicts import Ending, ending_of, refusal, verdict_from
from emulators.network.actions import LINK, Action
from emulators.page.html_page import page_of
from emulators.page.run_data import RunRecorder, about_run
from emulators.picture.description import EventRow
from emulators.runs.config import exercise_file
from emulators.runs.prepared_run import Result, prepared
from emulators.runs.stepping.action_syntax import describe_action, parse_action
from emulators.runs.stepping.stepper import check_message_class
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.start.progress import Progress
from emulators.why.questions import explain

_OVER = "the run is over; go back before you act"
_TO_MESSAGE = {
    **dict.fromkeys(("pick", "deliver"), "picked"),
    "drop": "lost",
    "hold": "held back",
    "delay": "delayed",
    "duplicate": "duplicated",
    "repeat": "repeated",
}
"""The actions whose first event is of their message, and how they are told."""


def act(request: Act, tell: Tell = lambda news: None) -> Outcome:
    """Repeat a run up to a step, do something there, and let it go on to its end.

    What is impossible gets a verdict that says why, and no run.
    """
    try:
        with Progress("Running"):
            return _Turn(request).played(tell)
    except UsageError as error:
        verdict = refusal(error)
        verdict.text = f"That cannot be done at step {request.step:,}: {verdict.text}"
        return Outcome(verdict)


class _Turn:
    """One action of a student, and the run that comes of it. Raises `UsageError`."""

    def __init__(self, request: Act) -> None:
        try:
            self._handle = handle = msgspec.json.decode(request.handle, type=Handle)
        except msgspec.DecodeError:
            raise UsageError("this run can only be watched") from None
        self._step = request.step
        self._deed = Deed(self._action(str(request.action)), self._step)
        handle.deeds = [*(deed for deed in handle.deeds if deed.shown <= self._step), self._deed]
        self._recorder = RunRecorder(most=MOST_SHOWN, explains=True)
        self._first_row = 0
        self._continuation: Continuation | None = None

    def _action(self, line: str) -> Action:
        if self._step < 0:
            raise UsageError("there is no such step")
        action = parse_action(line, self._step)
        is_scheduled = self._handle.original().plan is not None
        return replace(action, kind="deliver") if action.kind == "pick" and is_scheduled else action

    def played(self, tell: Tell) -> Outcome:
        """Do the run; return it with what was done, and how it ends now."""
        config = self._handle.config()
        prepare_data(config)
        self._recorder.show_only(exercise_file(config))
        with prepared(config, observers=[self._recorder], quiet=True) as run:
            emulator = run.emulator
            assert isinstance(emulator, SteppingEmulator)
            emulator.before_planned = lambda action: self._before(action, emulator)
            self._recorder.watch(emulator, config.declaration.picture)
            result = run.go()
            if self._continuation is None or not self._recorder.rows[self._first_row :]:
                raise UsageError(_OVER)
            about = about_run(self._handle.original(), result.seed)
            verdict = self._continuation.verdict(result)
            story = self._recorder.story(result, verdict, about)
            ended = RunResult(result, verdict)
        done, opening = self._effect(story.rows[self._first_row :])
        score = None if result.ended == "interrupted" else ended.score
        told = verdict_from(_excused(ending_of(ended), result, story.rows), score)
        told.text = f"{done}. At the end: {told.text}"
        tell(IfStopped(told))  # the report traces the run, which may take long
        ended.explain = partial(explain, config)
        print_report(ended)
        print_last(ended.summary, ended.tone)
        return Outcome(told, Run(page_of(story, ended.why), opening, str(self._handle)))

    def _before(self, action: Action, emulator: SteppingEmulator) -> None:
        """Note where the events of the new action begin, and watch what comes of it."""
        if action is not self._deed.action:
            return
        if emulator.ended:
            raise UsageError(_OVER)
        if action.kind == "cut":
            first, second = divmod(action.subject, LINK)
            if first not in emulator.ports or second not in emulator.neighbors(first):
                raise UsageError(f"there is no link between devices {first} and {second}")
        check_message_class(action.message, emulator)
        self._first_row, self._continuation = len(self._recorder.rows), Continuation(emulator)

    def _effect(self, rows: Sequence[EventRow]) -> tuple[str, int]:
        """Return in words what was done, and the step that shows it; `rows` begin with it."""
        action, first = self._deed.action, rows[0]
        kind = action.kind
        self._deed.shown = first.step
        if kind == "cut":
            verb = "mended" if first.kind == "heal" else "cut"
            low, high = sorted(divmod(action.subject, LINK))
            return f"You {verb} the link between devices {low} and {high}", first.step
        if kind in ("crash", "restart") and not action.details:
            return f"You {kind}ed device {action.subject}", first.step
        if kind not in _TO_MESSAGE or not action.subject or action.details:
            return f"You chose “{describe_action(action)}”", first.step
        message = f"“{first.text}” from device {first.source} to device {first.destination}"
        if kind not in ("pick", "deliver"):
            return f"You {_TO_MESSAGE[kind]} {message}", first.step
        self._deed.shown = max(first.step, self._step + 1)  # another pick here takes its place
        for row in rows:
            if (row.kind, row.message) == ("receive", first.message):
                return f"You {_TO_MESSAGE[kind]} {message}", row.step
        return f"You {_TO_MESSAGE[kind]} {message}, which never takes it", first.step


def _excused(ending: Ending, result: Result, rows: Sequence[EventRow]) -> Ending:
    """Return the ending of a run; a bad one with what the program may assume, and is not true."""
    if ending.tone != BAD:
        return ending
    config, text, hint = result.config, ending.text, ending.hint
    if broken := "; and that ".join(broken_assumptions(result, rows)):
        text += f"; {config.algorithm} may assume that {broken}"
    if broken or is_unforeseen(config):
        who = "your action" if config.plan is None or is_unforeseen(config) else "this run"
        excuse = f"{who} broke an assumption of {config.algorithm}: the program need not be wrong"
        has_raised = any(failure.problem != DEADLOCK for failure in result.failures)
        hint = f"{excuse}; {hint}" if has_raised and hint else excuse
    return ending._replace(text=text, hint=hint)
