"""Short ways to ask about a program that a test writes."""

import textwrap

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.views.explanation.queries import explain

HEAD = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub


class Note(MessageStub):
    def __init__(self, source, destination, number=0):
        super().__init__(source, destination)
        self.number = number

"""


def config_of(folder, text, devices=2, **options):
    """The run of the class `Node` in a text."""
    file = folder / "program.py"
    file.write_text(HEAD + textwrap.dedent(text), encoding="utf-8")
    return RunConfig(0, "Node", options.pop("type", "sync"), devices, 1, exercises=file, **options)


def explained(config, violation):
    """Why a run has what a function makes of its trace and its result."""
    with prepared(config, quiet=True, trace=True) as run:
        result = run.go()
        found = violation(run.trace, result)
    why = explain(config, found)
    assert not why.problem
    return why


def line_with(why, code):
    """The only shown line that has some code in it."""
    [line] = [line for line in why.lines if code in line.code]
    return line


def values_of(why, code):
    """The comments of all shown lines that have some code in them."""
    return [line.values for line in why.lines if code in line.code]
