"""The base classes of devices and messages, and the ways to import them."""

import subprocess
import sys
import textwrap
from pathlib import Path

import jedi
import pytest

from emulators.Device import Device
from emulators.MessageStub import MessageStub
from tests.framework.device_runs import both, loaded, run


def test_the_package_imports_nothing_but_its_hooks():
    code = "import sys, emulators; print(sorted(n for n in sys.modules if 'emulators.' in n))"
    root = Path(__file__).resolve().parents[2]
    found = subprocess.check_output([sys.executable, "-c", code], cwd=root, text=True)
    hooks = ["engine", "engine.simulation", "engine.simulation.notebook_hook"]
    hooks += ["support", "support.bootstrap", "support.bootstrap.version"]
    assert found.strip() == str([f"emulators.{name}" for name in hooks])


EXTENDS_MODULES = """
from emulators import Device, Medium, MessageStub
class Greeting(MessageStub): pass
class Greeter(Device):
    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
    def run(self):
        self.medium.send(Greeting(self.index, 1 - self.index))
        self.got = self.medium.wait_for_message()
        self.was_finished = self._finished
"""


@both
def test_a_class_may_extend_the_module_of_a_class(emulator, tmp_path):
    module = loaded(tmp_path, exercise1=EXTENDS_MODULES)
    ran = run(emulator, module.Greeter)
    assert issubclass(module.Greeter, Device)
    assert issubclass(module.Greeting, MessageStub)
    assert [made.got.source for made in ran.devices] == [1, 0]
    assert {(made.was_finished, made._finished) for made in ran.devices} == {(False, True)}


@both
def test_the_example_that_explains_a_device_works(emulator, capsys):
    example = textwrap.dedent((Device.__doc__ or "").partition("::\n")[2])
    names = {"Device": Device, "MessageStub": MessageStub, "__name__": __name__}
    exec(example, names)
    run(emulator, names["Greeter"], 3).simulation.print_result()
    assert capsys.readouterr().out.splitlines()[0] == "Device 0 got 2 greetings"


@pytest.mark.parametrize(
    "definition",
    [
        "class Vote(MessageStub):\n    def __init__(self, source, destination, term): ...",
        "@dataclass\nclass Vote(MessageStub):\n    term: int",
    ],
    ids=["constructor", "dataclass"],
)
def test_message_shows_its_arguments_in_an_editor(definition):
    imports = "from dataclasses import dataclass\nfrom emulators.api.students import MessageStub"
    project = jedi.Project(Path(__file__).resolve().parents[2])
    [signature] = jedi.Script(f"{imports}\n{definition}\nVote(", project=project).get_signatures()
    assert [parameter.name for parameter in signature.params] == ["source", "destination", "term"]
