"""Nothing in a handout or on a site earns a point, but for the exceptions named below.

A file or a block of a text can count if it defines a class of devices, whatever their names. It
is graded for each lecture in which the grader takes one of them for a task.
"""

import json
import re
import shutil
import textwrap

import pytest

from emulators.course.catalog import LECTURES
from emulators.course.device_classes import find_algorithms
from emulators.grading import Submission
from emulators.grading.grader import Judging
from emulators.grading.suites import lectures, suite
from tests.framework.commands import ROOT, command
from tests.framework.handout.courses import (
    dead_links,
    files_in,
    files_of_site,
    hand_out,
    without_python,
)
from tests.untouched import changed

pytestmark = [pytest.mark.slow, pytest.mark.skipif(bool(changed()), reason="exercises are solved")]
BLOCK = re.compile(r"^ *```\w*\n(.*?)^ *```$|<pre>(.*?)</pre>", re.MULTILINE | re.DOTALL)

GIVEN_ELSEWHERE = {
    ("exercises/exercise4.py", 7): {"the_largest_becomes_the_leader"},
    ("exercises/exercise5.py", 1): {"everybody_knows_everything"},
}
"""Templates with an algorithm that does the task of another lecture, and a case that shows it:
Bully is the bonus task of lecture 7, and a reliable multicast spreads secrets as gossip does."""
FOR_ANY_PROGRAM = {
    6: {"king_decides"},
    8: {"all_replicas_have_all_records"},
    9: {
        "the_shuffle_gives_each_word_its_partition",
        "reducers_visit_the_mappers",
        "words_travel_by_visits_only",
    },
    13: {"who_begins_sends_tokens"},
}
"""Cases that a program passes without doing anything of the lecture, as ping and pong does."""


def programs(files):
    """Return the Python files and the blocks of texts among some files, by their names."""
    found = {name: content for name, content in files.items() if name.endswith(".py")}
    texts = {name: content.decode() for name, content in files.items() if name.endswith(".md")}
    for lecture in json.loads(files.get("course.json", "{}")).get("lectures", ()):
        found[f"exercises/{lecture['file']}"] = lecture["source"].encode()
        texts[f"docs/lectures/{lecture['number']:02}.md"] = lecture["text"]
    for name, text in texts.items():
        for number, parts in enumerate(BLOCK.findall(text)):
            found[f"{name}, block {number}"] = textwrap.dedent("".join(parts)).encode()
    return found


def earned(sources, folder):
    """Return the name, the lecture and the case wherever one of some programs gets points."""
    suites = {lecture: suite(lecture) for lecture in lectures()}
    for number, (name, source) in enumerate(sources):
        file = folder / f"program{number}.py"
        file.write_bytes(source)
        for lecture, cases in suites.items() if defines_devices(file) else ():
            if (name, lecture) in GIVEN_ELSEWHERE:
                continue
            asked = {case.name for case in cases if case.points}
            asked -= FOR_ANY_PROGRAM.get(lecture, set())
            for runs in ({"seeds": 1, "in_turns": True}, {"seeds": 1}, {}):  # most fail at once
                asked = asked and passed(file, lecture, cases, asked, **runs)
            yield from ((name, lecture, case) for case in sorted(asked))


def passed(file, lecture, cases, names, **runs):
    """Return which of the cases with some names a file passes."""
    judging = Judging(cases, Submission(lecture, file, evidence=False, **runs))
    if not any(judging.submission.has(case.algorithm) for case in cases):
        return set()
    return {case.name for case in cases if case.name in names and judging.verdict(case).points}


def defines_devices(file):
    try:
        return bool(find_algorithms(file))
    except SyntaxError:  # a block of a text may be anything
        return False


@pytest.fixture(scope="module")
def handout(tmp_path_factory):
    folder = tmp_path_factory.mktemp("handout")
    hand_out(folder)
    return folder


def test_nothing_in_a_handout_or_on_a_site_earns_a_point(handout, tmp_path, monkeypatch):
    without_python(tmp_path / "python", monkeypatch)
    assert command("site", tmp_path / "site").status == 0
    both = (files_in(handout), files_of_site(tmp_path / "site"))
    sources = sorted({source for files in both for source in programs(files).items()})
    assert list(earned(sources, tmp_path)) == []


@pytest.mark.parametrize(("name", "lecture"), GIVEN_ELSEWHERE)
def test_only_templates_that_do_another_task_are_excepted(name, lecture):
    names = GIVEN_ELSEWHERE[name, lecture]
    assert passed(ROOT / name, lecture, suite(lecture), names, seeds=1, in_turns=True) == names


@pytest.mark.parametrize(("lecture", "names"), FOR_ANY_PROGRAM.items())
def test_only_cases_that_any_program_passes_are_excepted(lecture, names):
    assert passed(LECTURES.template(0), lecture, suite(lecture), names, seeds=1) == names


def test_the_finished_bank_would_be_found_under_any_name(handout, tmp_path):
    (finished,) = LECTURES.solutions_beside(13)
    copy = shutil.copytree(handout, tmp_path / "copy")
    shutil.copy(finished / "exercise13.py", copy / "emulators" / "helper.py")
    added = programs(files_in(copy)).items() - programs(files_in(handout)).items()
    assert ("emulators/helper.py", 13, "every_cut_is_consistent") in earned(added, tmp_path)


def test_a_handout_has_no_answers_and_no_dead_links(handout):
    answers = re.compile(r"solution|mutants/|teaching|finished/|monitor/|make_clock|__pycache__")
    names = [name for name in files_in(handout) if not name.startswith("lectures/lecture14")]
    assert list(filter(answers.search, names)) == []
    assert dead_links(handout) == []
