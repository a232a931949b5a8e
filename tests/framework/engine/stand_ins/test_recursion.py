"""Endless recursion is reported with its line, whatever limit the program sets."""

import pytest

from emulators.engine.stand_ins.recursion import shorten_traceback
from tests.framework.command_line import process
from tests.framework.teaching.classroom.batch.cheating_submissions import entry, judged

PROGRAM = """\
import sys

from emulators.api.students import Device

sys.setrecursionlimit(10**9)


class Deep(Device):
    def hops(self, left):
        return left and 1 + self.hops(left - 1)

    @property
    def size(self):
        return self.size

    def run(self):
        print({})
"""
RECURSIVE_PROPERTY = (
    "import sys; sys.setrecursionlimit(10**6); "
    "type('Deep', (), {'size': property(lambda self: self.size)})().size"
)


def run_deep(folder, expression, command="run"):
    file = folder / "deep.py"
    file.write_text(PROGRAM.format(expression))
    program = ("--file", str(file), "--algorithm", "Deep", "--devices", "2")
    return process("exercise_runner.py", command, *program)


@pytest.mark.very_slow
@pytest.mark.parametrize("command", ["run", "explore", "stress"])
def test_endless_recursion_names_its_line(tmp_path, command):
    result = run_deep(tmp_path, "self.hops(-1)", command)
    assert result.returncode == 1
    assert "return left and 1 + self.hops(left - 1)" in result.stdout + result.stderr


@pytest.mark.slow
def test_recursive_property_does_not_crash_python(tmp_path):
    result = run_deep(tmp_path, "self.size")
    assert result.returncode == 1
    assert "line 14, in size" in result.stdout + result.stderr


@pytest.mark.very_slow
def test_recursive_property_does_not_crash_pytest(tmp_path):
    entry(in_run=RECURSIVE_PROPERTY).write(tmp_path)
    options = ("--lecture=1", f"--exercises={tmp_path}", "--grading-seeds=1", "-x")
    result = process("-m", "pytest", "tests/lectures", *options)
    assert (result.returncode, "RecursionError" in result.stdout) == (1, True)


@pytest.mark.very_slow
def test_recursive_property_does_not_crash_a_worker():
    record = judged(entry(in_run=RECURSIVE_PROPERTY))
    assert not record.problem
    assert "RecursionError" in record.verdicts[0]["happened"]


@pytest.mark.slow
def test_deep_recursion_that_ends_is_allowed(tmp_path):
    assert run_deep(tmp_path, "self.hops(40_000)").returncode == 0


def test_shortened_traceback_keeps_both_ends():
    def descend(depth):
        return descend(depth - 1) if depth else fail()

    def fail():
        raise ValueError

    with pytest.raises(ValueError) as caught:  # noqa: PT011
        descend(600)
    shorten_traceback(caught.value)
    names = [entry.name for entry in caught.traceback]
    assert len(names) < 600
    assert (names[0], names[-1]) == ("test_shortened_traceback_keeps_both_ends", "fail")
