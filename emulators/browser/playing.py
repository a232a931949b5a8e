"""Playing the network: the same run again, in which a student does something at one step."""

from __future__ import annotations

import argparse

import msgspec

from emulators.browser.handles import Deed, Handle, handle_of
from emulators.browser.messages import Act, Outcome, Run
from emulators.browser.verdicts import refusal, verdict_from
from emulators.cli.caller import Caller
from emulators.cli.options_to_config import prepare_data
from emulators.cli.run_summary import print_all
from emulators.page.html_page import page_of
from emulators.page.run_data import RunRecorder
from emulators.runs.prepared_run import prepared
from emulators.simulation import stepping_emulator as stepping
from emulators.usage_error import UsageError

__all__ = ["act", "handle_of"]


def act(request: Act) -> Outcome:
    """Repeat a run up to a step, do something there, and let it go on to its end."""
    handle = msgspec.json.decode(request.handle, type=Handle)
    step, action = request.step, request.action
    handle.deeds = [deed for deed in handle.deeds if deed.shown <= step]
    first, *others = action.subjects
    subject = first * stepping.LINK + others[0] if others else first
    kind = "deliver" if action.kind == "pick" and handle.config().plan else action.kind
    deed = Deed(stepping.Action(step, kind, subject), step)
    handle.deeds.append(deed)
    config, recorder, listener = handle.config(), RunRecorder(explains=True), Caller()
    try:
        prepare_data(config)
        with prepared(config, observers=[recorder], quiet=True) as run, listener.listening():
            recorder.watch(run.emulator, config.declaration.picture)
            result = run.go()
            story = recorder.story(result)
            print_all(result, argparse.Namespace(json_file=None, replay=None))
    except UsageError as error:
        return Outcome(refusal(error))
    assert listener.verdict is not None
    return Outcome(
        verdict_from(listener.verdict, listener.score), Run(page_of(story), step, str(handle))
    )
