"""A misspelled name in a declaration is reported to its author, and never to a student."""

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE, Course, using_course
from emulators.execution.course.declared_names import check_declared_names
from emulators.support.base.usage_error import UsageError
from tests.framework.command_line import command

TEMPLATE = """from emulators.api.students import Device
ROUNDS = 3
class Echo(Device):
    def decide(self): self._total = 0
"""
SUITE = """from emulators.api.suites import case
@case("Echo3")
def test_bonus(submission): "It works."
"""
DECLARATION = """from emulators.api.lectures import *
def watcher(**fields): return (type("Watcher", (Property,), fields),)
LECTURE = Lecture(
    {}
)"""


@pytest.fixture
def declare(tmp_path):
    def write(fields):
        files = {
            "exercises/exercise42.py": TEMPLATE,
            "tests/solutions/exercise42.py": f"{TEMPLATE}class Echo2(Echo): ...",
            "tests/lectures/test_lecture42.py": SUITE,
            "lectures/lecture42.py": DECLARATION.format(fields),
        }
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True)
            (tmp_path / name).write_text(text, encoding="utf-8")
        return using_course(tmp_path)

    return write


@pytest.mark.parametrize(
    ("fields", "meant"),
    [
        ("harness=('Ecoh.__init__',)", "Echo.__init__"),
        ("editable=('Echo.decid',)", "Echo.decide"),
        ("promises=('terminaton',)", "termination"),
        ("reads=('totl',)", "total"),
        ("algorithms={'Ecoh': Algorithm()}", "Echo"),
        ("algorithms={'Echo': Algorithm(breaks=('fairnes',))}", "fairness"),
        ("algorithms={'Echo': Algorithm(roles=('Ecoh2',))}", "Echo2"),
        ("assumes=Assumptions(victims=('Ecoh',))", "Echo"),
        ("assumes=Assumptions(constants={'ROUND': (1,)})", "ROUNDS"),
        ("measures={'wait': Measure(len, checks='fairnes')}", "fairness"),
        ("workload=Workload(waives=('fairnes',))", "fairness"),
        ("properties=watcher(watches=('totl',))", "total"),
        ("properties=watcher(calls=('decid',))", "decide"),
    ],
)
def test_a_typo_is_an_error_with_its_line_and_a_suggestion(declare, fields, meant):
    with declare(fields), pytest.raises(UsageError, match=rf"line 4 of .* mean {meant}\?"):
        check_declared_names(42)


@pytest.mark.parametrize(
    "fields",
    [
        "harness=('*', 'ROUNDS', 'Echo.run'), editable=('Echo._total',)",
        "algorithms={'Echo2': Algorithm(), 'Echo3': Algorithm(), 'WorkerDevice': Algorithm()}",
        "promises=('fairness=3', 'rules.py:one_leader')",
    ],
)
def test_a_name_need_not_be_defined_by_the_template(declare, fields):
    with declare(fields):
        assert check_declared_names(42) == []


@pytest.mark.parametrize("name", ["Echoes", "echoes"])
def test_victims_are_compared_with_classes_only(declare, name):
    fields = f"assumes=Assumptions(victims=('{name}',)), properties=(lambda echoes: echoes,)"
    with declare(fields), pytest.raises(UsageError, match=r"did you mean Echo\?"):
        check_declared_names(42)


def test_a_name_that_students_may_define_is_only_a_warning(declare):
    with declare("algorithms={'Gossip': Algorithm()}"):
        (warning,) = check_declared_names(42)
    assert "'Gossip'" in warning


def test_a_student_is_not_told_of_a_typo(declare, tmp_path):
    with declare("harness=('Ecoh',)"):
        (tmp_path / "tests/solutions/exercise42.py").unlink()
        assert check_declared_names(42) == []


def test_a_typo_stops_grading(declare):
    with declare("harness=('Ecoh',)"):
        answer = command("grade", "--lecture", 42)
    assert answer.status == 2
    assert "did you mean Echo?" in answer.err


@pytest.mark.slow
def test_a_typo_stops_a_handout(declare, tmp_path_factory):
    with declare("harness=('Ecoh',)"):
        answer = command("handout", tmp_path_factory.mktemp("out"), "--lectures", 42)
    assert "did you mean Echo?" in answer.err


@pytest.mark.slow
@pytest.mark.parametrize("lecture", BUILTIN_COURSE)
def test_a_copy_of_a_built_in_declaration_is_accepted(lecture, monkeypatch):
    monkeypatch.setattr(Course, "is_user_defined", lambda course, number: True)
    warnings = check_declared_names(lecture, is_instructor=True)
    assert all("RoutingRip" in warning for warning in warnings)  # No file defines this class.
