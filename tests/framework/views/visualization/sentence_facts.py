"""Reads the facts out of a sentence of the window, so that a test need not know its words."""

import re
from string import Formatter

from emulators.engine.events.wording import WORDINGS
from emulators.views.visualization.description import NOBODY


def list_named_devices(sentence):
    return [part.device for part in sentence if part.device != NOBODY and not part.is_message]


def list_named_messages(sentence):
    return [part.text for part in sentence if part.is_message]


def list_numbers(text):
    return [int(digits) for digits in re.findall(r"\d+", text)]


def has_template(text, template):
    """Return whether a text contains a template of the framework, with any values filled in."""
    literals = [re.escape(literal) for literal, *_ in Formatter().parse(template)]
    return re.search(".+".join(literals), text, re.IGNORECASE) is not None


def describes_event(text, kind):
    """Return whether a text contains the sentence for a key of `WORDINGS`."""
    wording = WORDINGS[kind]
    templates = filter(None, [wording.sentence, wording.without_text])
    return any(has_template(text, template) for template in templates)
