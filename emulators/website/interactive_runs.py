"""Interactive runs on the site: repeats a run, with an action of the student at one step.

A stepper carries out the action, as in the terminal and the window. Besides its actions there are
``undo``, and ``show``, which only asks for the page that has a step.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import closing

import msgspec

from emulators.base.device_names import with_names
from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import Progress
from emulators.checklists.results import Run
from emulators.checklists.verdicts import refusal, verdict_from
from emulators.commands.configuration import prepare_data
from emulators.runs.stepping.action_syntax import describe_action
from emulators.runs.stepping.run_in_steps import in_steps
from emulators.scenarios.actions import LINK_BASE, Action
from emulators.stand_ins.output_capture import suppress_output
from emulators.visualization.description import EventRow
from emulators.website.handles import Deed, Handle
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


def play(handle: Handle, step: int, line: str, tell: Tell) -> Outcome:
    """Do what a line says at a step; return the run that comes of it. Raises `UsageError`."""
    handle.steps = None
    if line != "show":
        handle.deeds = [deed for deed in handle.deeds if deed.shown <= step]
    config, action, said = handle.config(), None, []
    with Progress("Running"):
        prepare_data(config)
        with suppress_output(), closing(in_steps(config, source_lines=False)[1]) as stepper:
            stepper.go_to(step)
            if line == "undo":
                said = [f"You undid “{describe_action(stepper.undo())}”"]
            elif line != "show":
                action, said = stepper.do(line), [stepper.action_note]
                stepper.follow()
            opening, shown = stepper.position, {deed.action: deed.shown for deed in handle.deeds}
        handle.deeds = [Deed(done, shown.get(done, done.step)) for done in stepper.branch.actions]
        run = ActedRun(handle, opening, stepper.trace)
        if action is not None and run.effects:
            handle.deeds[-1].shown = opening = max(opening, run.effects[0].step)
            done, opening = _effect(handle.deeds[-1], run.effects)
            said.insert(0, done)
        verdict = verdict_from(run.ending, run.score)
        said = [with_names(text, run.names) for text in said if text]
        verdict.text = ". ".join(
            [*said, "At the end: " * bool(said and run.is_over) + verdict.text]
        )
        tell(Judged(verdict))  # the page traces a run that fails, which may take long
        return Outcome(verdict, Run(run.page(), opening, str(handle)))


def _effect(deed: Deed, rows: Sequence[EventRow]) -> tuple[str, int]:
    """Return in words what was done, and the step to open at; `rows` begin with the action."""
    action, first = deed.action, rows[0]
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
