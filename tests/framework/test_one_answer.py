"""Every way in gives the same answer: command, function, pytest and site."""

import html
import json
import re
import shutil
import textwrap

import pytest

from emulators.api import scripts
from emulators.execution.course.declaration import NO_LECTURE
from emulators.search.explore.run_search import explore as search
from emulators.ui.website import answer
from tests.framework.command_line import command, process, words_of
from tests.framework.ui.website.conftest import course, write  # noqa: F401
from tests.framework.ui.website.page import ask, do

PROGRAMS = {
    "right": ("", ""),
    "wrong": ("max(self.largest, self.med", "min(self.largest, self.med"),
}
TONES = {"right": "good", "wrong": "bad"}
QUESTIONS = {
    "run": {"seed": 1, "checks": "all"},
    "explore": {"devices": 3},
    "stress": {"runs": 10, "devices": 3, "jobs": 1},
}
COUNTING = """
from emulators.api.students import Device, MessageStub

class Count(MessageStub):
    def __init__(self, source, destination, number):
        super().__init__(source, destination)
        self.number = number

class Counter(Device):
    def run(self):
        if self.index == 0:
            self.medium.send(Count(0, 1, 0))
        while True:
            count = self.medium.wait_for_message()
            self.medium.send(Count(self.index, count.source, count.number + 1))
"""


@pytest.fixture(params=PROGRAMS)
def program(request, write):  # noqa: F811
    write(*PROGRAMS[request.param])
    return request.param


def run_pytest(*arguments):
    """Grade with pytest, without the plugins that only the framework's own tests need."""
    environment = {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    return process(
        "-m", "pytest", "-p", "emulators.pytest_entry", *arguments, environment=environment
    )


def timeless(text):
    return re.sub(r" in [\d.]+ s", "", text)


@pytest.mark.sampled(every=6)
@pytest.mark.parametrize("name", QUESTIONS)
def test_a_run_or_a_search_has_one_verdict(program, name):
    options = {"lecture": 42, "algorithm": "Largest", **QUESTIONS[name]}
    words = [name]
    for key, value in options.items():
        flag = "check" if key == "checks" else key
        words.append(f"--{flag}={value}")
    result = getattr(scripts, name)(**options)
    typed = command(*words)
    assert (result.tone, result.status) == (TONES[program], typed.status)
    assert timeless(typed.out.splitlines()[-1]) == timeless(result.verdict_line)
    for outcome in (do(" ".join(words)), ask(kind="options", command=name, options=options)):
        assert outcome["verdict"]["tone"] == result.tone
        assert timeless(outcome["verdict"]["text"]).startswith(timeless(result.shown_summary))
    # A page counts the properties that the terminal names, and otherwise says the same.
    for clause in re.split(r"[:;.] ", result.shown_summary.removeprefix("Broken: ")):
        assert "propert" in clause or clause in result.summary


@pytest.mark.very_slow
def test_a_submission_has_one_grade(program, course):  # noqa: F811
    result = scripts.grade(42, jobs=1)
    outcomes = {name: str(verdict.outcome) for name, verdict in result.cases.items()}
    assert result.tone == TONES[program]

    typed = json.loads(command("grade", "--lecture", 42, "--jobs", 1, "--json").out)
    assert {case["name"]: case["outcome"] for case in typed["cases"]} == outcomes

    news = []
    answer(json.dumps({"kind": "check", "lecture": 42, "cases": list(outcomes)}), news.append)
    told = {case["name"]: case["result"] for case in map(json.loads, news)}
    assert {name for name in told if told[name]["state"] == "passed"} == passed(outcomes)
    assert do("grade --lecture 42")["verdict"]["text"] == result.summary

    suite = course / "tests/lectures/test_lecture42.py"
    tested = run_pytest("-rp", suite, "--course", course)
    assert set(re.findall(r"^PASSED \S+::test_(\w+)", tested.stdout, re.MULTILINE)) == passed(
        outcomes
    )
    assert tested.returncode == result.status


def passed(outcomes):
    return {name for name, outcome in outcomes.items() if outcome == "passed"}


@pytest.fixture
def faulty_line(course, write):  # noqa: F811
    """The number of the line that is wrong in the student's file."""
    write(*PROGRAMS["wrong"])
    lines = (course / "exercises/exercise42.py").read_text().splitlines()
    return next(number for number, line in enumerate(lines, start=1) if "min(" in line)


def numbers(why):
    return [line["line"] for line in why["lines"]]


def shown(text):
    """The numbers of the lines of code in a report."""
    return [int(number) for number in re.findall(r"^ +>? +(\d+)  ", text, re.MULTILINE)]


def replay_in(text):
    """The command of a report that steps through its run, without the window."""
    (typed,) = re.findall(r"Step through it: (.*) --gui", text)
    return words_of(typed)[2:]


@pytest.mark.slow
@pytest.mark.parametrize("name", QUESTIONS)
def test_a_run_or_a_search_has_one_chain(faulty_line, name):
    options = {"lecture": 42, "algorithm": "Largest", "record": "run.jsonl", **QUESTIONS[name]}
    words = [name, *(f"--{key.replace('checks', 'check')}={options[key]}" for key in options)]
    lines = [line.line for line in getattr(scripts, name)(**options).why.lines]
    plain = json.loads(command(*words, "--json").out)
    text = command(*words).out
    assert faulty_line in lines
    assert numbers((plain.get("find") or plain.get("counterexample") or plain)["why"]) == lines
    assert shown(text) == lines
    assert numbers(json.loads(command(*replay_in(text), "--json").out)["why"]) == lines


@pytest.mark.slow
def test_a_failed_case_has_one_chain(faulty_line):
    lines = [line.line for line in scripts.grade(42, jobs=1).why.lines]
    graded = ("grade", "--lecture", 42, "--jobs", 1)
    text = command(*graded).out
    assert faulty_line in lines
    assert shown(text) == lines
    assert numbers(json.loads(command(*graded, "--json").out)["cases"][0]["why"]) == lines
    assert numbers(json.loads(command(*replay_in(text), "--json").out)["why"]) == lines


@pytest.mark.very_slow
def test_pytest_and_a_class_show_the_chain_of_grade(faulty_line, course):  # noqa: F811
    handed_in = shutil.copytree(course / "exercises", course / "class/ada")
    lines = shown(command("grade", "--lecture", 42, "--jobs", 1, "--exercises", handed_in).out)
    assert faulty_line in lines
    suite = course / "tests/lectures/test_lecture42.py"
    options = (f"--course={course}", f"--grading-out={course}", f"--exercises={handed_in}")
    assert shown(run_pytest(suite, *options).stdout) == lines

    command("grade", "--lecture", 42, "--submissions", "class")
    (page,) = (course / "grades.results").rglob("ada.html")
    (chain,) = re.findall(
        r"<pre>(.*?)</pre>", page.read_text("utf-8").partition("<script")[0], re.DOTALL
    )
    assert shown(textwrap.indent(html.unescape(re.sub("</?b>", "", chain)), "  ")) == lines


@pytest.mark.slow
def test_a_run_in_real_processes_has_the_chain_of_its_replay(faulty_line):
    options = {"lecture": 42, "type": "process", "seed": 1, "checks": "all"}
    result = scripts.run("Largest", record="run.jsonl", **options)
    assert faulty_line in [line.line for line in result.why.lines]
    assert scripts.run(replay="run.jsonl", checks="all").why.lines == result.why.lines


@pytest.mark.slow
def test_a_program_that_never_ends_gets_one_answer_from_every_search(tmp_path):
    (file := tmp_path / "counting.py").write_text(COUNTING)
    bounds = {"states": 50, "strategy": "bfs"}
    options = {"file": file, "devices": 2, "type": "async", "check": "termination", **bounds}
    flags = (f"--{name}={value}" for name, value in options.items())
    typed = json.loads(command("explore", "--algorithm", "Counter", *flags, "--json").out)
    config = scripts.RunConfig(NO_LECTURE, "Counter", "async", 2, exercises=file)
    of_a_suite = search(config, checks=("termination",), **bounds)
    verdicts = typed["verdict"], scripts.explore("Counter", **options).verdict, of_a_suite.verdict
    assert verdicts == ("violated",) * 3
