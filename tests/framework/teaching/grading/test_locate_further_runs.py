"""``grade --locate`` does not name a line whose change only hides the failure from the suite."""

import textwrap
from types import SimpleNamespace

import pytest

from emulators.api.scripts import grade
from emulators.execution.course.catalog import using_course
from emulators.search.stress.series import StressTally
from emulators.support.base.clock import running_time
from emulators.teaching.grading.locating import adversary_case, edit_checker, edited_program, trials

pytestmark = pytest.mark.slow

TEMPLATE = """from emulators.api.students import Device, MessageStub, todo

class Counter(Device):
    def greet(self):
        for other in self.medium.ids:
            if other != self.index:
                self.medium.send(MessageStub(self.index, other))

    def run(self):
        self.greet()
        todo("count")
"""
DECLARATION = '''from emulators.api.lectures import Algorithm, Assumptions, Lecture, when_quiet

@when_quiet
def counts_all(devices):
    """Every device counts the others."""
    return all(device.heard == len(devices) - 1 for device in devices)

LECTURE = Lecture(properties=(counts_all,), promises=("counts_all", "termination"), {fields})
'''
SUITE = '''from emulators.api.suites import NotYetImplemented, case

@case("Counter")
def test_counts(submission):
    """Three devices count."""
    submission.runs(devices=(3,), seeds=3, types=("async",)).satisfy("all")
'''
OPEN_TASK = '''
@case("Counter")
def test_loss(submission):
    """Lost greetings are sent again."""
    raise NotYetImplemented("task 2")
'''
FAILED_BONUS = '''
@case("Counter", bonus=True)
def test_loss(submission):
    """Lost greetings are sent again."""
    submission.runs(devices=(3,), seeds=3, network={"loss": 0.9}).satisfy("all")
'''
COUNTS = """
    self.heard = 0
    for _ in self.medium.ids[1:]:
        self.medium.wait_for_message()
        self.heard += 2
"""
"""With its slip repaired, this is right unless messages are lost."""
FITS_THREE_DEVICES = """
    self.heard = 0
    for _ in "ab":
        self.medium.wait_for_message()
        self.heard += 2
"""


@pytest.fixture
def locate(tmp_path, monkeypatch):
    """A function that sets up a course, and returns the result of `grade` for a `run` method."""
    monkeypatch.chdir(tmp_path)

    def locate(body, *, fields="", suite=SUITE, **options):
        statements = textwrap.indent(textwrap.dedent(body), " " * 8).strip()
        for name, text in {
            "course.toml": "lectures = [42]\n",
            "exercises/exercise42.py": TEMPLATE,
            "lectures/lecture42.py": DECLARATION.format(fields=fields),
            "tests/lectures/test_lecture42.py": suite,
            "mine/exercise42.py": TEMPLATE.replace('todo("count")', statements),
        }.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text, encoding="utf-8")
        with using_course(tmp_path):
            return grade(42, exercises=tmp_path / "mine", locate=True, jobs=1, **options)

    return locate


def lines_of(result):
    assert result.grading_report.findings.status == "finished"
    return [line for _file, line in result.located]


def text_of(result):
    return " ".join(" ".join(result.report).split())


def test_a_repair_is_named_with_the_runs_that_it_has_passed(locate):
    result = locate(COUNTS, fields='survives=("delay",)')
    assert lines_of(result) == [14]
    assert "Counter with other seeds and against an adversary find no failure" in text_of(result)


def test_an_edit_that_fails_against_the_adversary_is_not_named(locate):
    assert lines_of(locate(COUNTS, fields='survives=("loss",)')) == []


def test_an_edit_that_fails_with_fresh_seeds_is_not_named(locate):
    suite = (
        SUITE
        + """    submission.runs(devices=(3,), seeds=1, network=lossy).satisfy("all")

def lossy(devices, seed):
    return {"loss": 0.0 if seed == 1 else 0.9}
"""
    )
    assert lines_of(locate(COUNTS, suite=suite)) == []


@pytest.mark.parametrize(("fields", "line"), [("devices=(3, 3)", 11), ("devices=(3, 5)", 12)])
def test_the_search_goes_on_after_an_edit_that_hides_the_failure(locate, fields, line):
    # With three devices, starting at 1 makes up for the division. That edit is tried earlier.
    body = """
        self.heard = 0
        self.heard += len(self.medium.ids[1:]) // len(self.medium.ids[1:])
    """
    assert lines_of(locate(body, fields=fields)) == [line]


@pytest.mark.parametrize("task", [OPEN_TASK, FAILED_BONUS], ids=["open", "bonus"])
def test_the_adversary_spares_a_program_with_an_unfinished_task(locate, task):
    suite = SUITE + task
    result = locate(COUNTS, fields='survives=("loss",)', suite=suite)
    assert lines_of(result) == [14]
    assert "adversary" not in text_of(result)


@pytest.mark.parametrize(("runs", "lines"), [(0, [14]), (48, [])])
def test_a_case_with_an_adversary_gets_more_runs_if_a_task_is_unfinished(
    locate, monkeypatch, runs, lines
):
    monkeypatch.setattr(edit_checker, "_MIN_STRESS_RUNS", runs)
    # Its one run has three devices, both with the usual seed and with the fresh one.
    few_runs = "    submission.stress(runs=1, devices=(3, 3, 3, 4)).satisfy()\n"
    assert lines_of(locate(FITS_THREE_DEVICES, suite=SUITE + few_runs + OPEN_TASK)) == lines


@pytest.mark.parametrize(
    "fields",
    ['algorithms={"Counter": Algorithm(is_flawed=True)}', "assumes=Assumptions(shares_files=True)"],
)
def test_the_adversary_is_left_out_where_a_repair_would_fail_too(locate, fields):
    assert lines_of(locate(COUNTS, fields=f'survives=("loss",), {fields}')) == [14]


def test_an_edit_whose_further_runs_take_too_long_is_not_named(locate, monkeypatch):
    monkeypatch.setattr(trials, "_FRESH_SEED_TIME_FACTOR", 0)
    assert lines_of(locate(COUNTS)) == []


@pytest.mark.parametrize(("max_messages", "runs"), [(0, 16), (30_000, 192)])
def test_the_adversary_makes_fewer_runs_if_they_have_many_messages(
    locate, monkeypatch, max_messages, runs
):
    performed = []
    add_trial = StressTally.add_trial

    def count_trial(tally, trial, **options):
        add_trial(tally, trial, **options)
        performed.append(tally.runs)

    monkeypatch.setattr(StressTally, "add_trial", count_trial)
    monkeypatch.setattr(adversary_case, "_MAX_MESSAGES", max_messages)
    assert lines_of(locate(COUNTS)) == [14]
    assert max(performed) == runs


@pytest.mark.parametrize(("seconds", "status"), [(40, "finished"), (60, "out of time")])
def test_overtime_pays_for_the_further_runs_until_it_is_spent(locate, monkeypatch, seconds, status):
    def build_slowly(case):
        clock.skipped = seconds
        return adversary_case.build_adversary_case(case)

    clock = SimpleNamespace(skipped=0)
    for module in (trials, edited_program):
        monkeypatch.setattr(module, "running_time", lambda: running_time() + clock.skipped)
    monkeypatch.setattr(edit_checker, "build_adversary_case", build_slowly)
    assert locate(COUNTS).grading_report.findings.status == status


def test_the_report_claims_only_the_cases_of_the_chosen_algorithm(locate):
    assert "all cases of Counter pass" in text_of(locate(COUNTS, algorithm=["Counter"]))
