"""The lecture texts: all that they let one type is a command of the runner, and the index fits."""

import re

import pytest

from docs.lectures.pictures.draw_runs import RUNS, draw_run
from emulators.engine.stand_ins.loader import PROJECT_ROOT
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.handout.task_texts import parse_tasks

FOLDER = PROJECT_ROOT / "docs" / "lectures"
TEXTS = {path.stem: path.read_text(encoding="utf-8") for path in FOLDER.glob("[0-9][0-9].md")}
COMMAND = re.compile(r" *\$ python3 exercise_runner\.py .*")
CONSOLE = re.compile(r"^( *)```console\n(.*?)^\1```$", re.MULTILINE | re.DOTALL)
WITH_FILE = [lecture for lecture in BUILTIN_COURSE.values() if lecture.file]
LONG = 200
"""Lines of an exercise file from which on a reader needs to be told where to begin."""


@pytest.mark.parametrize("number", sorted(TEXTS))
def test_all_that_a_text_lets_one_type_is_a_command(number):
    typed = [line for _, block in CONSOLE.findall(TEXTS[number]) for line in block.splitlines()]
    assert typed
    assert all(COMMAND.fullmatch(line) for line in typed if line.strip() not in ("", "…"))


@pytest.mark.parametrize("number", sorted(TEXTS))
def test_required_tasks_come_before_bonus_tasks(number):
    is_bonus = [task.bonus for task in parse_tasks(TEXTS[number])]
    assert is_bonus
    assert is_bonus == sorted(is_bonus)


def test_every_lecture_has_a_text_and_the_index_names_it():
    index = (FOLDER / "README.md").read_text(encoding="utf-8")
    for lecture in BUILTIN_COURSE.values():
        assert f"{lecture.number:02}" in TEXTS
        (row,) = re.findall(
            rf"^\| \[{lecture.number}\]\({lecture.number:02}\.md\) .*$", index, re.MULTILINE
        )
        assert (f"`exercises/{lecture.file}.py`" in row) == bool(lecture.file)


@pytest.mark.parametrize("lecture", WITH_FILE, ids=lambda lecture: lecture.file)
def test_the_text_of_a_long_file_says_at_which_of_its_classes_to_begin(lecture):
    source = (PROJECT_ROOT / "exercises" / f"{lecture.file}.py").read_text(encoding="utf-8")
    opening = TEXTS[f"{lecture.number:02}"].partition("\n## ")[0]
    named = re.findall(r"[Ss]tart with (?:the )?`([A-Z]\w*)`", " ".join(opening.split()))
    assert named or source.count("\n") <= LONG, "say: Start with `Class`."
    assert set(named) <= set(re.findall(r"^class (\w+)", source, re.MULTILINE))


@pytest.mark.slow
@pytest.mark.parametrize("number", sorted(RUNS))
def test_a_picture_shows_its_run_as_it_is_today(number):
    drawn = (FOLDER / "pictures" / f"run-{number}.svg").read_text(encoding="utf-8")
    words = re.compile(r">([^<\n]+)<")
    assert words.findall(drawn) == words.findall(draw_run(number)), "run draw_runs.py again"
