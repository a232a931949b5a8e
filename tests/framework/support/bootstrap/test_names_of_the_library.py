"""Files of a student that are called like modules of Python."""

import shutil
import subprocess
import sys

import pytest

from tests.framework.command_line import PING, ROOT, command, process, write_exercise

HELPER = """
from queue import Inbox
from emulators.Device import Device

class Sized(Device):
    def run(self):
        print(Inbox.size)
"""


@pytest.fixture(scope="module")
def checkout(tmp_path_factory):
    """A copy of the project in which a student has tried something."""
    folder = tmp_path_factory.mktemp("checkout")
    for name in ("emulators", "exercises", "lectures"):
        shutil.copytree(ROOT / name, folder / name, ignore=lambda *_: {"__pycache__"})
    shutil.copy(ROOT / "exercise_runner.py", folder)
    for name in ("random", "queue", "types", "json", "heapq"):
        (folder / f"{name}.py").write_text("print('a first try')")
    return folder


@pytest.mark.parametrize("network", ["async", "process"])
@pytest.mark.very_slow
def test_a_file_in_the_projects_folder_does_not_hide_pythons_own(checkout, network):
    typed = [sys.executable, "exercise_runner.py", *PING, "--type", network]
    done = subprocess.run(typed, cwd=checkout, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (0, "")
    assert "a first try" not in done.stdout


@pytest.mark.slow
@pytest.mark.parametrize("option", ["-E", "-I"])
def test_a_run_works_without_pythons_environment_variables(option):
    done = process(option, "exercise_runner.py", *PING)
    assert done.returncode == 0
    assert done.stderr.startswith("python -E and -I: ")


@pytest.mark.slow
def test_a_helper_beside_the_exercise_may_be_called_like_a_module_of_python(tmp_path):
    (tmp_path / "queue.py").write_text("class Inbox:\n    size = 7\n")
    options = write_exercise(tmp_path, HELPER)
    done = process("exercise_runner.py", *options, "--algorithm", "Sized", "--devices", "2")
    assert (done.returncode, done.stderr) == (0, "")
    assert "\n7\n" in done.stdout


@pytest.mark.slow
def test_a_file_that_hides_a_module_of_python_is_named(tmp_path):
    (tmp_path / "heapq.py").write_text("print('a first try')")
    options = write_exercise(tmp_path, f"from heapq import heappush\n{HELPER}")
    done = process("exercise_runner.py", *options, "--algorithm", "Sized")
    assert done.returncode == 2
    assert f"rename {tmp_path / 'heapq.py'}: Python has a module with the same name" in done.stderr


SENDER = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Sender(Device):
    def run(self):
        message = MessageStub(self.index, 1 - self.index)
        message.thing = queue.Thing()
        self.medium.send(message)
        self.medium.log(self.medium.wait_for_message().thing.size + queue.Queue().qsize())
"""


@pytest.mark.very_slow
@pytest.mark.parametrize("network", ["async", pytest.param("process", marks=pytest.mark.slow)])
def test_a_helper_may_have_the_name_of_any_module_of_python(tmp_path, network):
    names = sorted(sys.stdlib_module_names - {"__future__"})
    for name in names:
        (tmp_path / f"{name}.py").write_text("class Thing:\n    size = 7\n")
    imports = "".join(f"import {name}\n{name}.Thing\nfrom {name} import Thing\n" for name in names)
    options = (*write_exercise(tmp_path, imports + SENDER), "--devices", "2", "--type", network)
    done = process("exercise_runner.py", *options, "--algorithm", "Sender")
    assert (done.returncode, done.stderr) == (0, "")
    assert "Device 0: 7\n" in done.stdout


def test_a_forgotten_file_with_the_name_of_a_stand_in_is_not_executed(tmp_path):
    (tmp_path / "random.py").write_text("import random\nprint('a first try')\n")
    source = "from random import *\n" + HELPER.replace("from queue import Inbox", "")
    options = write_exercise(tmp_path, source.replace("Inbox.size", "randint(7, 7)"))
    _, out, _ = command(*options, "--algorithm", "Sized")
    assert "7\n" in out
    assert "a first try" not in out
