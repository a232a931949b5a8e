"""A given class is tested briefly only while it is unchanged, with all that it can reach."""

import pytest

from emulators.api.suites import Submission, case
from emulators.Device import Device
from emulators.engine.simulation import watchdog
from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.case import get_cases
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.outcome import Outcome

HELPER = "def step(): return 1\n"
TEMPLATE = """
import enum, math, random
from dataclasses import dataclass
from emulators.Device import Device
from emulators.MessageStub import MessageStub
from exercises.helper import step

WAIT, OTHER = 1, 2
class Kind(enum.Enum):
    PING = 1
@dataclass
class Load:
    size: int = 1
class Ping(MessageStub):
    load = Load()
class Base(Device):
    def wait(self, rounds=1):
        return [self.medium.wait_for_next_round() for _ in range(rounds) if WAIT]
class Given(Base):
    def run(self):
        self.said = Kind.PING.value, math.ceil(random.random()), len("")
        self.medium.send(Ping(self.index, (self.index + step()) % self.number_of_devices))
        self.wait()
class Task(Base):
    def run(self): pass
"""
IMPORTED = "import exercises.exercise42 as given\nfrom exercises.exercise42 import Given\n"


@pytest.fixture
def handed_in(tmp_path):
    def write(text, helper=HELPER, folder="own"):
        (tmp_path / folder).mkdir(exist_ok=True)
        (tmp_path / folder / "exercise42.py").write_text(text, encoding="utf-8")
        (tmp_path / folder / "helper.py").write_text(helper, encoding="utf-8")
        return Submission(42, tmp_path / folder)

    write(TEMPLATE, folder="exercises")
    with using_course(tmp_path):
        yield write


def is_unchanged(submission):
    return Grader(get_cases(runs_well), submission, full=False).unchanged_classes == ["Given"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        TEMPLATE,
        "# my notes\n\n" + TEMPLATE.replace("def run(self): pass", "def run(self): print(1)"),
        TEMPLATE + "OTHER = 3\nclass Mine(Given): pass",
        IMPORTED,
    ],
    ids=["untouched", "another class", "another constant", "imported"],
)
def test_what_a_class_cannot_reach_does_not_change_it(handed_in, text):
    assert is_unchanged(handed_in(text))


@pytest.mark.slow
def test_a_slow_load_does_not_change_a_class(handed_in):
    watchdog.forget_endless_loops()  # so that the watchdog soon looks for a loop
    assert is_unchanged(handed_in(TEMPLATE + "for turn in range(5_000_000): pass"))


@pytest.mark.slow
@pytest.mark.parametrize(
    "end",
    [
        "WAIT = 0",
        "WAIT = True",
        "WAIT = random.choice([1, 1, 1, 1, 1, 1, 1, 1, 1, 0])",
        "Given.run = Task.run",
        "Base.wait.__defaults__ = (0,)",
        "Ping.load.size = 2",
        "Ping.__eq__ = lambda *both: True",
        "Kind.PING._value_ = 2",
        "def len(text): return 1",
        "random.seed(1)",
        "random.random = lambda: 0",
        "import threading; threading.Thread(target=print).start()",
        "Device.added = 1",
        "1 / 0",
    ],
)
def test_a_line_at_the_end_of_the_file_changes_a_class(handed_in, end):
    try:
        assert not is_unchanged(handed_in(TEMPLATE + end))
    finally:
        if hasattr(Device, "added"):
            del Device.added


@pytest.mark.slow
def test_an_imported_class_is_changed_through_its_module(handed_in):
    assert not is_unchanged(handed_in(IMPORTED + "given.WAIT = 0"))


@pytest.mark.slow
def test_a_changed_helper_file_changes_a_class(handed_in):
    assert not is_unchanged(handed_in(TEMPLATE, helper="def step(): return 0\n"))


def test_a_template_is_not_compared_with_itself(handed_in):
    assert not is_unchanged(handed_in(TEMPLATE, folder="exercises"))


@case("Given", given=True)
def runs_well(submission):
    """It runs."""
    submission.runs(devices=(2, 3), seeds=2).satisfy("none")
    submission.schedules(states=50).satisfy("deadlock")


@case("Given", given=True)
def runs_another(submission):
    """Another class runs."""
    submission.runs("Task", devices=(2,), seeds=2).satisfy("none")


@case("Given", given=True)
def fails(submission):
    """It fails."""
    submission.runs(devices=(2,), seeds=2).satisfy(lambda run: "it is wrong")


def verdict(judge, submission, **options):
    (only,) = Grader(get_cases(judge), submission, **options).grade_all()
    return only


@pytest.mark.slow
def test_the_verdict_on_an_unchanged_class_says_how_few_runs_it_had(handed_in):
    brief = verdict(runs_well, handed_in(TEMPLATE), full=False)
    assert brief.outcome is Outcome.PASSED
    assert brief.looked_at == "unchanged, so tested briefly: 1 run, sync, 2 devices"
    assert verdict(runs_well, handed_in(TEMPLATE)).looked_at.startswith("8 runs")


@pytest.mark.slow
@pytest.mark.parametrize("judge", [runs_another, fails])
def test_a_case_that_fails_or_runs_another_class_is_tested_in_full(handed_in, judge):
    submission = handed_in(TEMPLATE)
    assert verdict(judge, submission, full=False) == verdict(judge, submission)
