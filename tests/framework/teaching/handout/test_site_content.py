"""What a site shows of a lecture: its tasks with their cases, given code, and a run to watch."""

import json
import re

import pytest

from emulators.execution.course.catalog import using_course
from emulators.teaching.grading.cases.suite_files import list_lectures_with_suites
from emulators.teaching.grading.cases.suites import load_cases
from emulators.ui.cli.handlers.site import write_site
from emulators.views.export.html_page import PLAYER_EVENT_KINDS, encode_json_for_html
from emulators.views.visualization.packing import unpack_description
from emulators.views.visualization.story import Story
from tests.framework.teaching.handout.courses import (
    append,
    files_of_site,
    lectures_of_site,
    own_course,
    without_python,
)

pytestmark = pytest.mark.slow
TEMPLATE = '''"""Lecture 45: Echoes.

Send and answer.
"""
from emulators.Device import Device
from emulators.todo import todo
from lectures.echo_base import LOUD

LIMIT = 3


class Echo(Device):
    def run(self):
        todo("run")

    def answer(self):
        todo("answer")


class Given(Device):
    def run(self):
        pass
'''
TEXT = """# Echoes

See [the notes](../../data/echo.txt), [devices](../how-to/devices.md), and [nothing](nowhere.md).

<details><summary>The answer</summary>

![The answer](answer.svg)

</details>

![An echo](echo.svg)

## Tasks

Before all tasks.

### 1. Send: `Echo` (easy)

By [the rules](#the-rules):

```python
# 2. no task
## no section
### 3. no heading
```

<details><summary>Hint 1</summary>Use <code>__init__</code> if <code>a &lt; b</code>.</details>
<details>
<summary>Hint 2</summary>

Like this:

    pass

</details>

### 1b. Bonus: answer (twice) (hard)

<details><summary>What it prints</summary>Nothing.</details>

### 2. Think

Of `LIMIT`.

### 3. Write `Mine`

## The rules
"""
SUITE = """from emulators.api.suites import case


def made(sentence, *of, **options):
    def judge(submission):
        pass

    judge.__doc__, judge.__name__ = sentence, "test_" + sentence.split()[-1].rstrip(".")
    return case(of, **options)(judge)


test_a = made("Echo: it sends.", "Echo", task="1.2", parts=["run"], points=0.5)
test_b = made("{algorithm}: it answers.", "Echo", "Loud", task="1b", bonus=True)
test_c = made("It is given.", "Given", given=True)
test_d = made("It is unlabelled.", "Mine")
test_e = made("It is lost.", "Other", task="7")
"""


def site_of(folder, numbers=None):
    with pytest.MonkeyPatch.context() as monkeypatch:
        without_python(folder / "python", monkeypatch)
        write_site(folder / "site", numbers)
    return files_of_site(folder / "site")


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    """The files of the site of an outside course."""
    folder = tmp_path_factory.mktemp("own")
    course = own_course(folder / "course", hidden=True)
    (course / "course.toml").write_text('title = "Echoes"')
    added = {
        "exercises/exercise45.py": TEMPLATE,
        "docs/lectures/45.md": TEXT,
        "tests/lectures/test_lecture45.py": SUITE,
        "lectures/lecture45.py": "from emulators.api.lectures import Lecture\n"
        "LECTURE = Lecture(data=('data/echo.txt',))\n",
        "lectures/echo_base.py": "from lectures.echo_volume import LOUD\n",
        "lectures/echo_volume.py": "LOUD = 11\n",
        "data/echo.txt": "Notes",
        "lectures/lecture46.py": "from emulators.api.lectures import Lecture\n"
        "LECTURE = Lecture('Talk')\n",
        "docs/lectures/46.md": "# A talk\n\nWe only talk.\n",
        "docs/lectures/answer.svg": "<svg/>",
        "docs/lectures/echo.svg": "<svg/>",
    }
    for name, text in added.items():
        append(course / name, text)
    with using_course(course):
        return site_of(folder, [42, 43, 44, 45, 46])


@pytest.fixture(scope="module")
def shown(files):
    return {lecture["number"]: lecture for lecture in lectures_of_site(files)}


def of_tasks(lecture, *fields):
    return [tuple(task[field] for field in fields) for task in lecture["tasks"]]


def sentences(lecture):
    return {task["label"]: [row["sentence"] for row in task["cases"]] for task in lecture["tasks"]}


def test_a_card_has_the_first_picture_that_is_not_folded_away(files):
    entries = json.loads(files["course.json"])["lectures"]
    pictures = {entry["number"]: entry["picture"] for entry in entries}
    assert (pictures[45], pictures[46]) == ("pictures/docs/lectures/echo.svg", None)


def test_a_heading_gives_label_title_level_and_bonus(shown):
    assert of_tasks(shown[45], "label", "title", "level", "bonus")[:3] == [
        ("1", "Send: `Echo`", "easy", False),
        ("1b", "Answer (twice)", "hard", True),
        ("2", "Think", "", False),
    ]


def test_hints_are_taken_out_of_a_task_and_all_else_stays(shown):
    first, second, *_ = shown[45]["tasks"]
    assert first["hints"] == ["Use `__init__` if `a < b`.", "Like this:\n\n    pass"]
    assert first["text"].startswith("By [the rules](45.md#the-rules)")
    assert first["text"].endswith("### 3. no heading\n```")
    assert "What it prints" in second["text"]


def test_every_case_is_in_one_task_whatever_its_label(shown):
    assert sentences(shown[45]) == {
        "1": ["It sends."],
        "1b": ["Echo: it answers.", "Loud: it answers."],
        "2": [],
        "3": ["It is unlabelled."],
        "7": ["It is lost."],
        "4": ["It is given."],
    }


def test_a_task_begins_at_its_own_todo_or_at_what_it_names(shown):
    lines = ["", *map(str.strip, TEMPLATE.splitlines())]
    found = [(name, lines[line]) for name, line in of_tasks(shown[45], "algorithm", "line")]
    assert found[:4] == [
        ("Echo", 'todo("run")'),
        ("Echo", 'todo("answer")'),
        ("Echo", "LIMIT = 3"),
        ("Mine", ""),
    ]


def test_a_lecture_without_a_text_has_a_task_all_the_same(shown):
    assert of_tasks(shown[43], "title", "text") == [
        ("`Greeter`", "Make `Greeter` pass these checks.")
    ]
    assert of_tasks(shown[44], "algorithm", "text") == [
        ("Silent", "    This lecture has no other file.")
    ]


def test_a_lecture_that_has_nothing_but_a_text_has_it_as_its_task(shown):
    assert of_tasks(shown[46], "title", "text", "algorithm") == [("Talk", "We only talk.", "")]


def test_hidden_cases_are_only_counted(files, shown):
    assert (shown[42]["hidden"], shown[43]["hidden"]) == ("1 case with 4 points is hidden", "")
    entries = json.loads(files["course.json"])["lectures"]
    assert [entry["points"] for entry in entries] == [3, 1, 0, 2.5, 0]
    secrets = re.compile(rb"secret_judgement|A secret sentence")
    assert [name for name in files if secrets.search(files[name])] == []


def test_given_code_is_what_the_template_imports_and_the_text_links_to(shown):
    names = ["lectures/echo_base.py", "lectures/echo_volume.py", "data/echo.txt"]
    assert list(shown[45]["given"]) == names


def test_only_the_help_and_pages_that_links_lead_to_are_on_the_site(files, shown):
    pages = {name.removeprefix("texts/docs/") for name in files if name.startswith("texts/")}
    assert pages >= {"how-to/devices.md", "how-to/browser.md"}
    assert not pages & {"README.md", "how-to/install.md", "how-to/grade-a-class.md"}
    assert "and [nothing](nowhere.md)." in shown[45]["text"]  # the page shows only its words


def test_a_run_of_the_template_has_as_many_devices_as_its_lecture_needs(files, shown):
    story = unpack_description(json.loads(files[shown[43]["watch"]])["story"], [Story])
    assert story.title == "Greeter"
    assert "4 devices" in story.about


def test_the_player_has_the_kinds_of_events(files):
    assert encode_json_for_html(PLAYER_EVENT_KINDS) in files["player.html"].decode()


@pytest.mark.very_slow
def test_our_texts_have_a_task_for_every_point_and_a_captioned_run(tmp_path):
    files = site_of(tmp_path)
    for lecture in lectures_of_site(files):
        number = lecture["number"]
        tasks = lecture["tasks"]
        cases = load_cases(number) if number in list_lectures_with_suites() else []
        rows = [row["name"] for task in tasks for row in task["cases"]]
        assert sorted(rows) == sorted(case.name for case in cases)
        for task in tasks:
            if any(row["points"] for row in task["cases"]):
                assert f"### {task['label']}. " in lecture["text"]
            assert task["text"]
            assert not re.search(r":\s+```console\n[^\n]* grade [^\n]*\n *```", task["text"])
        assert b'"Caption"' in files[lecture["watch"]]
    first, *_, own, _ = lectures_of_site(files)[0]["tasks"]
    assert (first["title"], first["level"], len(own["hints"])) == ("Run it", "easy", 3)
