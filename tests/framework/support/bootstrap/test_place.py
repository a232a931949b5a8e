"""Which exercises are run, how the program is called, and what a student's folder gets."""

import os
import re
import subprocess
import sys

import pytest

from emulators.support.bootstrap.file_locations import format_command_line
from tests.framework.command_line import ROOT, refusal
from tests.manual.pages import LINK


def linked(source, target):
    """Make a folder that has everything of another one."""
    target.mkdir(parents=True)
    for path in source.iterdir():
        (target / path.name).symlink_to(path)


@pytest.fixture
def installed(tmp_path):
    """Return an empty folder, and what types commands in it as if the framework were installed."""
    package = tmp_path / "site" / "emulators"
    linked(ROOT / "emulators", package)
    for folder in ("execution", "execution/course"):
        (package / folder).unlink()
        linked(ROOT / "emulators" / folder, package / folder)
    (package / "execution/course/files").symlink_to(ROOT)
    home = tmp_path / "home"
    home.mkdir()

    def typed(*words, at="."):
        return subprocess.check_output(
            [sys.executable, "-m", "emulators", *words],
            cwd=home / at,
            env={**os.environ, "PYTHONPATH": str(package.parent)},
            text=True,
        )

    return home, typed


@pytest.mark.slow
def test_new_gives_lectures_exercises_books_and_networks_but_no_answers(installed):
    home, typed = installed
    (home / "exercises" / "drafts").mkdir(parents=True)
    (home / "exercises" / "demo.py").write_text("from emulators import Device\n")
    assert "1 already existed" in typed("new")
    assert (home / "exercises" / "demo.py").read_text() == "from emulators import Device\n"
    assert {path.name for path in home.iterdir()} >= {"docs", "exercises", "ex9data", "networks"}
    assert not (home / "tests").exists()
    assert (home / "docs/how-to/grade-a-class.md").exists()
    assert not (home / "docs/lectures/teaching.md").exists()
    assert not (home / "docs/lectures/scenes.md").exists()
    links = {
        (page, link)
        for page in (home / "docs").rglob("*.md")
        for link in LINK.findall(page.read_text("utf-8"))
    }
    assert [(page, file) for page, (file, _) in links if not (page.parent / file).exists()] == []
    # the nearest exercises above the current folder are run
    assert "demo.py: no device class" in typed("--list", at="exercises/drafts")


@pytest.mark.very_slow
def test_a_text_links_to_a_copy_of_provided_code_but_in_a_handout_to_the_module(installed):
    home, typed = installed
    typed("new")
    module = "lecture18_raft/given.py"
    copy = home / "docs/lectures/provided" / module
    assert copy.read_bytes() == (ROOT / "lectures" / module).read_bytes()
    assert f"](provided/{module})" in (home / "docs/lectures/18.md").read_text("utf-8")
    typed("handout", "../handout", "--lectures", "18")
    text = (home.parent / "handout/docs/lectures/18.md").read_text("utf-8")
    assert f"](../../lectures/{module})" in text


@pytest.mark.slow
def test_new_copies_every_module_that_a_template_names_and_says_where(installed):
    home, typed = installed
    assert "docs/lectures/provided" in typed("new")
    for template in home.glob("exercises/exercise*.py"):
        for path in re.findall(
            r"\blectures/(lecture\w+(?:/\w+\.py)?)", template.read_text("utf-8")
        ):
            assert (home / "docs/lectures/provided" / path).exists(), template.name


@pytest.mark.slow
def test_new_adds_settings_for_ruff_unless_the_student_has_some(installed):
    home, typed = installed
    typed("new", "plain")
    assert (home / "plain/ruff.toml").is_file()
    (home / "pyproject.toml").write_text("[tool.ruff]\nline-length = 80\n")
    assert "newer" not in typed("new")
    assert not (home / "ruff.toml").exists()


def test_a_command_in_a_hint_names_the_script_where_it_is(monkeypatch, tmp_path):
    for folder, script in ((tmp_path, ROOT / "exercise_runner.py"), (ROOT, "exercise_runner.py")):
        monkeypatch.chdir(folder)
        assert f" {format_command_line([script])} --lecture 0 --algorithm" in refusal(
            "--lecture", 0
        )


def test_a_copy_of_the_project_has_its_exercises_already():
    assert refusal("new").startswith("new: the exercises are already in ")
