"""`new --lecture` writes a lecture that works."""

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from tests.framework.command_line import command, refusal


def new(folder, number=42, title="The largest number"):
    return ("new", "--lecture", number, title, "--course", folder)


def test_its_solution_gets_all_points(tmp_path):
    command(*new(tmp_path / "course"))
    solved = ("--exercises", tmp_path / "course" / "tests" / "solutions", "--seeds", 1)
    done = command("grade", "--lecture", 42, "--course", tmp_path / "course", *solved)
    assert "3 of 3 points" in done.out


def test_its_template_follows_the_conventions_of_ours(tmp_path):
    command(*new(tmp_path))
    template = (tmp_path / "exercises" / "exercise42.py").read_text("utf-8")
    solution = (tmp_path / "tests" / "solutions" / "exercise42.py").read_text("utf-8")
    assert template.count("grader") == template.count("\n# Keep these names") == 1
    assert "docs/lectures/42.md" in template
    assert "todo" not in solution.lower()
    assert max(map(len, (template + solution).splitlines())) <= 100


@pytest.mark.parametrize("title", ['Say """no""" to C:\\new', "Ærø: $5 <b>", 'The "end"'])
def test_a_title_stays_as_it_was_typed(title, tmp_path):
    command(*new(tmp_path, title=title))
    listed = command("--list", "--lecture", 42, "--course", tmp_path)
    assert listed.out == f"Lecture 42: {title}\n    exercise42.py: Largest\n"


def test_a_second_lecture_joins_the_first(tmp_path):
    assert [command(*new(tmp_path, number)).status for number in (42, 43)] == [0, 0]


def test_no_file_is_replaced_and_none_is_added_beside_it(tmp_path):
    (tmp_path / "exercises").mkdir()
    (tmp_path / "exercises" / "exercise42.py").write_text("mine")
    assert "exercise42.py already exists" in refusal(*new(tmp_path))
    assert [file.read_text() for file in tmp_path.rglob("*.*")] == ["mine"]


def test_a_lecture_that_the_settings_leave_out_gets_a_warning(tmp_path):
    (tmp_path / "course.toml").write_text("lectures = [0]")
    assert "add 42 to the lectures in" in command(*new(tmp_path)).err


@pytest.mark.parametrize("title", ["", " ", "two\nlines", "x" * 201])
def test_a_title_is_one_short_line(title, tmp_path):
    assert "title" in refusal(*new(tmp_path, title=title))


def test_it_says_which_lecture_of_ours_it_replaces(tmp_path):
    assert "It replaces lecture 1, Gossip." in command(*new(tmp_path, 1)).out


def test_in_a_checkout_it_does_not_replace_itself(tmp_path, monkeypatch):
    monkeypatch.setattr(
        "emulators.ui.cli.handlers.new_lecture.BUILTIN_COURSE", type(BUILTIN_COURSE)(str(tmp_path))
    )
    assert "It replaces" not in command(*new(tmp_path)).out
