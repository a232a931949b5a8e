"""Interactive runs on the site: repeats a run, with an action of the student at one step.

A stepper carries out the action, as in the terminal and the window. Besides its actions there are
``undo``, ``redo``, and ``show``, which only asks for the page that has a step.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager

import msgspec

from emulators.base.device_names import with_names
from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import Progress
from emulators.checklists.results import Run
from emulators.checklists.verdicts import refusal, verdict_from
from emulators.commands.configuration import prepare_data
from emulators.runs.stepping.action_syntax import describe_action
from emulators.runs.stepping.run_in_steps import in_steps
from emulators.runs.stepping.stepper import Stepper
from emulators.scenarios.actions import LINK_BASE, Action
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.description import EventRow
from emulators.website.handles import Change, Deed, Handle
from emulators.website.messages import Act, Judged, Outcome, Tell
from emulators.website.run_with_actions import ActedRun

_TO_MESSAGE = {
    **dict.fromkeys(("pick", "deliver"), "picked"),
    "drop": "lost",
    "hold": "held back",
    "delay": "delayed",
    "duplicate": "duplicated",
    "repeat": "repeated",
}
"""The actions whose first event is of their message, and how they are told."""
_TOLD = {
    "crash": "You crashed device {}",
    "restart": "You restarted device {}",
    "timeout": "You made device {} time out",
    "live": "You switched the automatic clients off",
    "end": "You ended the live run",
}


def act(request: Act, tell: Tell = lambda news: None) -> Outcome:
    """Repeat a run up to a step, do something there, and let it go on.

    What is impossible gets a verdict that says why, and no run.
    """
    try:
        return play(_handle_in(request), request.step, str(request.action).strip(), tell)
    except UsageError as error:
        verdict = refusal(error)
        verdict.text = f"That cannot be done at step {request.step:,}: {verdict.text}"
        return Outcome(verdict, is_refusal=True)


def _handle_in(request: Act) -> Handle:
    if request.step < 0:
        raise UsageError("there is no such step")
    try:
        return msgspec.json.decode(request.handle, type=Handle)
    except msgspec.DecodeError:
        raise UsageError("this run can only be watched") from None


def open_live_run(handle: Handle, tell: Tell) -> Outcome:
    """Return a new live run, opened after its set-up. Raises `UsageError`."""
    with Progress("Running"):
        with _stepper_at(handle, 0) as stepper:
            stepper.skip_set_up()
            opening = stepper.position
        return _outcome(handle, ActedRun(handle, opening, stepper.trace), opening, [], tell)


def play(handle: Handle, step: int, line: str, tell: Tell) -> Outcome:
    """Do what a line says at a step; return the run that comes of it. Raises `UsageError`."""
    handle.steps = None
    with Progress("Running"):
        if line == "undo":
            change = handle.undo()
            return _show(handle, change.step_before, [f"You undid “{change.description}”"], tell)
        if line == "redo":
            change = handle.redo()
            return _show(handle, change.step_after, [f"You redid “{change.description}”"], tell)
        if line == "show":
            return _show(handle, step, [], tell)
        return _carry_out(handle, step, line, tell)


@contextmanager
def _stepper_at(handle: Handle, step: int) -> Iterator[Stepper]:
    config = handle.config()
    prepare_data(config)
    with suppress_output(), closing(in_steps(config, source_lines=False)[1]) as stepper:
        stepper.go_to(step)
        yield stepper


def _show(handle: Handle, step: int, sentences: Sequence[str], tell: Tell) -> Outcome:
    with _stepper_at(handle, step) as stepper:
        opening = stepper.position
    return _outcome(handle, ActedRun(handle, opening, stepper.trace), opening, sentences, tell)


def _carry_out(handle: Handle, step: int, line: str, tell: Tell) -> Outcome:
    """Carry out an action at a step, in the place of all later ones."""
    before = handle.deeds
    handle.deeds = [deed for deed in before if deed.shown <= step]
    with _stepper_at(handle, step) as stepper:
        action = stepper.do(line)
        sentences = [stepper.action_note]
        stepper.follow()
        opening = stepper.position
    shown = {deed.action: deed.shown for deed in handle.deeds}
    handle.deeds = [Deed(done, shown.get(done, done.step)) for done in stepper.branch.actions]
    run = ActedRun(handle, opening, stepper.trace)
    if run.effects:
        handle.deeds[-1].shown = max(opening, run.effects[0].step)
        effect, opening = _effect(handle.deeds[-1], run.effects)
        sentences.insert(0, effect)
    handle.record(Change(describe_action(action), before, handle.deeds, step, opening))
    return _outcome(handle, run, opening, sentences, tell)


def _outcome(
    handle: Handle, run: ActedRun, opening: int, sentences: Sequence[str], tell: Tell
) -> Outcome:
    """Return a run with its verdict, which begins with the `sentences` on what was done."""
    verdict = verdict_from(run.ending, run.score)
    introduction = [with_names(text, run.names) for text in sentences if text]
    if introduction and run.is_over:
        verdict.text = f"At the end: {verdict.text}"
    verdict.text = ". ".join([*introduction, verdict.text])
    tell(Judged(verdict))  # the page traces a run that fails, which may take long
    return Outcome(verdict, Run(run.page(), opening, str(handle)))


def _effect(deed: Deed, rows: Sequence[EventRow]) -> tuple[str, int]:
    """Return in words what was done, and the step to open at; `rows` begin with the action."""
    action = deed.action
    first = rows[0]
    if action.kind not in _TO_MESSAGE or not action.subject or action.details:
        return _in_words(action, rows), deed.shown
    message = f"“{first.text}” from device {first.source} to device {first.destination}"
    done = f"You {_TO_MESSAGE[action.kind]} {message}"
    if action.kind not in ("pick", "deliver"):
        return done, deed.shown
    deed.shown = max(deed.shown, action.step + 1)  # another pick here takes its place
    for row in rows:
        if (row.kind, row.message) == ("receive", first.message):
            return done, row.step
    return f"{done}, which never receives it", first.step


def _in_words(action: Action, rows: Sequence[EventRow]) -> str:
    """Return what was done, unless that was done to one message."""
    if action.kind == "cut":
        verb = "restored" if rows[0].kind == "heal" else "cut"
        low, high = sorted(divmod(action.subject, LINK_BASE))
        return f"You {verb} the link between devices {low} and {high}"
    if action.kind == "request":
        own = (row for row in rows if (row.kind, row.device) == ("request", action.subject))
        if (row := next(own, None)) is not None:
            return f"You asked device {action.subject} to {row.text}"
    if action.kind in _TOLD and not action.details:
        return _TOLD[action.kind].format(action.subject)
    return f"You chose “{describe_action(action)}”"
