"""Nothing in a handout or on a site earns a point.

A file or a block of a text can count if it defines a class of devices, whatever their names. It
is graded for each lecture in which the grader takes one of them for a task.
"""

import re
import shutil
import textwrap
from itertools import product
from unittest.mock import patch

import pytest

from emulators.api.suites import Submission
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.teaching.grading.grader import Grader
from emulators.ui.cli.handlers.site import write_site
from tests.framework.command_line import ROOT
from tests.framework.teaching.handout.courses import (
    dead_links,
    files_in,
    files_of_site,
    hand_out,
    lectures_of_site,
    without_python,
)
from tests.untouched import find_changed_exercises

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(bool(find_changed_exercises()), reason="exercises are solved"),
]
BLOCK = re.compile(r"^ *```\w*\n(.*?)^ *```$|<pre>(.*?)</pre>", re.MULTILINE | re.DOTALL)

TEMPLATES = {
    f"exercises/{BUILTIN_COURSE[lecture].file}.py": lecture
    for lecture in list_lectures_with_suites()
}
"""The lecture of each template that has a suite."""


def with_less_work(source):
    """Make a source send few contents, or count short books. What it imports stays as it is."""
    source = source.replace(b"CONTENTS = 0", b"CONTENTS = 5")
    return source.replace(b'FOLDER = "ex9data/books"', b'FOLDER = "tests/lectures/books"')


def programs(files):
    """Return the Python files and the blocks of texts among some files, by their names."""
    found = {name: content for name, content in files.items() if name.endswith(".py")}
    texts = {name: content.decode() for name, content in files.items() if name.endswith(".md")}
    for lecture in lectures_of_site(files):
        found[f"exercises/{lecture['file']}"] = lecture["source"].encode()
        given = lecture["given"].items()
        found |= {name: source.encode() for name, source in given if name.endswith(".py")}
        of_tasks = (text for task in lecture["tasks"] for text in (task["text"], *task["hints"]))
        texts[f"docs/lectures/{lecture['number']:02}.md"] = "\n".join((lecture["text"], *of_tasks))
    for name, text in texts.items():
        for number, parts in enumerate(BLOCK.findall(text)):
            found[f"{name}, block {number}"] = textwrap.dedent("".join(parts)).encode()
    return found


def with_devices(sources, folder):
    """Write some programs into a folder; return name and file of those that define devices."""
    files = [(name, folder / f"program{number}.py") for number, (name, _) in enumerate(sources)]
    for (_, file), (_, source) in zip(files, sources, strict=True):
        file.write_bytes(with_less_work(source))
    return [(name, file) for name, file in files if defines_devices(file)]


def earned(files, lectures):
    """Return name, lecture and case wherever one of some files gets points in some lectures."""
    suites = {lecture: load_cases(lecture) for lecture in lectures}
    for (name, file), (lecture, cases) in product(files, suites.items()):
        asked = {case.name for case in cases if case.points}
        for runs in ({"seeds": 1, "in_turns": True}, {"seeds": 1}, {}):  # most fail at once
            asked = asked and passed(file, lecture, cases, asked, **runs)
        yield from ((name, lecture, case) for case in sorted(asked))


def passed(file, lecture, cases, names, **runs):
    """Return which of the cases with some names a file passes."""
    judging = Grader(cases, Submission(lecture, file, evidence=False, until_failure=True, **runs))
    if not any(judging.submission.has(case.algorithm) for case in cases):
        return set()
    # A student could paste the algorithm into the template, and so get the right harness.
    with patch(
        "emulators.teaching.grading.verdicts.retests.changed_harness_parts", return_value=[]
    ):
        return {case.name for case in cases if case.name in names and judging.grade(case).points}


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


@pytest.fixture(scope="module")
def given(handout, tmp_path_factory):
    """The programs of the handout and of the site that define devices."""
    folder = tmp_path_factory.mktemp("programs")
    with pytest.MonkeyPatch.context() as monkeypatch:
        without_python(folder / "python", monkeypatch)
        write_site(folder / "site")
    both = (files_in(handout), files_of_site(folder / "site"))
    assert len(lectures_of_site(both[1])) == len(BUILTIN_COURSE)
    sources = {source for files in both for source in programs(files).items()}
    return with_devices(sorted(sources), folder)


@pytest.mark.parametrize("lecture", list_lectures_with_suites())
def test_the_template_of_a_lecture_earns_no_point(given, lecture):
    own = [(name, file) for name, file in given if TEMPLATES.get(name) == lecture]
    assert own
    assert list(earned(own, [lecture])) == []


@pytest.mark.very_slow
@pytest.mark.parametrize("lecture", list_lectures_with_suites())
def test_no_example_module_or_other_template_earns_a_point(given, lecture):
    others = [(name, file) for name, file in given if TEMPLATES.get(name) != lecture]
    assert len(others) > len(TEMPLATES)
    assert list(earned(others, [lecture])) == []


def test_the_bully_of_lecture_4_earns_nothing_in_lecture_7():
    file = ROOT / "lectures/lecture04_mutual_exclusion/leader_election.py"
    assert list(earned([(file.name, file)], [7])) == []


@pytest.mark.very_slow
def test_the_finished_bank_would_be_found_under_any_name(handout, tmp_path):
    (finished,) = BUILTIN_COURSE.spoiler_paths(13)
    copy = shutil.copytree(handout, tmp_path / "copy")
    shutil.copy(finished / "exercise13.py", copy / "emulators" / "helper.py")
    added = programs(files_in(copy)).items() - programs(files_in(handout)).items()
    assert ("emulators/helper.py", 13, "every_cut_is_consistent") in earned(
        with_devices(added, tmp_path), [13]
    )


def test_a_handout_has_no_answers_and_no_dead_links(handout):
    answers = re.compile(
        r"solution|mutants/|(?<!^emulators/)teaching|scenes|finished/|monitor/|make_clock|__pycache__"
    )
    names = [name for name in files_in(handout) if not name.startswith("lectures/lecture14")]
    assert list(filter(answers.search, names)) == []
    assert dead_links(handout) == []


def test_a_handout_has_the_modules_that_its_texts_name(handout):
    texts = (file.read_bytes() for file in handout.glob("docs/lectures/*.md"))
    named = {name for text in texts for name in re.findall(rb"`(lectures(?:\.\w+){2})`", text)}
    files = {f"{name.decode().replace('.', '/')}.py" for name in named}
    assert files
    assert [file for file in files if not (handout / file).is_file()] == []
