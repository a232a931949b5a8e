"""A forgotten call to a debugger costs nothing, and the report names its line."""

import sys

import pytest

from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome
from emulators.ui.checklists.case_results import build_case_result
from tests.framework.command_line import command, write_exercise
from tests.framework.teaching.classroom.batch.cheating_submissions import RIGHT
from tests.framework.teaching.grading.small_submissions import handed_in, verdicts

NOTE = "the call to a debugger in {}, line {} was skipped"
DEBUGS = """
import ipdb
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Node(Device):
    def run(self):
        import pdb; pdb.set_trace()
        for other in range(self.number_of_devices):
            if other != self.index:
                self.medium.send(MessageStub(self.index, other))
        for _ in range(self.number_of_devices - 1):
            self.medium.wait_for_message()
        pdb.set_trace()
"""


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize(
    "call",
    [
        "breakpoint()",
        "import pdb; pdb.set_trace()",
        "from pdb import set_trace as stop; stop()",
        "__import__('pdb').Pdb().set_trace()",
        "import ipdb; ipdb.set_trace()",
        "import code; code.interact(local=locals())",
        "from IPython import embed; embed()",
        "import IPython.core.debugger; IPython.core.debugger.set_trace()",
        "from IPython.core import debugger; debugger.set_trace()",
        "from IPython.core.debugger import Pdb; Pdb().set_trace()",
        "import sys; sys.breakpointhook()",
    ],
)
def test_a_debugger_in_a_device_is_skipped_and_named(call, tmp_path):
    first, _ = verdicts(handed_in(tmp_path, call, seeds=1))
    assert first.outcome is Outcome.PASSED
    assert first.notes == (NOTE.format("demo.py", 11),)


def test_a_debugger_that_is_never_called_gets_no_note(tmp_path):
    first, _ = verdicts(handed_in(tmp_path, "import pdb; assert pdb.Restart", seeds=1))
    assert (first.outcome, first.notes) == (Outcome.PASSED, ())


def test_a_program_can_still_tell_that_a_package_is_missing(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "IPython", None)
    optional = "try: from IPython import get_ipython\nexcept ModuleNotFoundError: pass\n"
    first, _ = verdicts(handed_in(tmp_path, f"exec({optional!r})", seeds=1))
    assert first.outcome is Outcome.PASSED


def test_a_search_is_complete_beside_a_debugger_that_is_not_installed(tmp_path, monkeypatch):
    monkeypatch.setitem(sys.modules, "ipdb", None)
    status, out, _ = command("explore", *write_exercise(tmp_path, DEBUGS), "--algorithm", "Node")
    assert status == 0
    assert "Searched everything" in out


def test_a_checklist_shows_the_note(tmp_path):
    submission = handed_in(tmp_path, "breakpoint()", seeds=1)
    first, _ = verdicts(submission)
    assert "line 11 was skipped" in build_case_result(first, Grader([first.case], submission)).hint


@pytest.mark.slow
def test_a_debugger_at_the_top_of_the_file_is_named_once(tmp_path):
    (tmp_path / "exercise1.py").write_text(f"import pdb; pdb.set_trace()\n{RIGHT}", "utf-8")
    options = ("--lecture", 1, "--algorithm", "RingGossip", "--seeds", 1, "--jobs", 1)
    status, out, _ = command("grade", *options, "--exercises", tmp_path)
    assert status == 0
    assert out.count(NOTE.format("exercise1.py", 1)) == 1
