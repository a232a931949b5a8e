"""What the page asks of Python, and the run that it gets, for tests."""

import json
import shlex

from emulators.ui.website import answer
from emulators.ui.website.player_data import Playing
from emulators.views.visualization.description import EventRow, RequestView, Step
from emulators.views.visualization.device_menu import Offer
from emulators.views.visualization.packing import unpack_description
from emulators.views.visualization.story import Story

PING_PONG = "--lecture 0 --algorithm PingPong"


def ask(**request):
    return json.loads(answer(json.dumps(request), lambda news: None))


def do(command):
    return ask(kind="command", words=shlex.split(command))


def act(outcome, step, kind, *subjects):
    action = {"kind": kind, "subjects": subjects}
    return ask(kind="act", handle=outcome["run"]["handle"], step=step, action=action)


def data_of(outcome):
    return json.loads(outcome["run"]["data"])


def story(outcome):
    return unpack_description(data_of(outcome)["story"], [Story, Step, EventRow])


def playing(outcome):
    return unpack_description(data_of(outcome)["playing"], [Playing, Offer, RequestView])


def lines_of(why):
    """Return the code that an answer shows, as one text."""
    return "\n".join(line["code"] for line in why["lines"])


def said(outcome):
    """Return the tone of a verdict, and its text with its hint."""
    verdict = outcome["verdict"]
    return verdict["tone"], f"{verdict['text']} | {verdict['hint']}"
