"""The command `site`, as far as it needs no network; web/site/tests uses a site in a browser."""

import json
import shutil
from unittest import mock

import pytest

from emulators.execution.course.manifest import decode_manifest
from emulators.execution.course.templates.unedited import TEMPLATE_MANIFEST
from emulators.teaching.handout.site_edition import write_edition
from emulators.ui.cli.main import main
from tests.framework.command_line import command, refusal
from tests.framework.teaching.handout.courses import (
    files_in,
    files_of_site,
    own_course,
    without_python,
)


@pytest.mark.parametrize(
    ("given", "told"),
    [
        (["site"], "site needs a folder"),
        (["site", "taken"], "taken contains other files; name a new folder"),
        (["site", "taken/mine.txt"], "mine.txt is a file"),
    ],
)
def test_a_folder_that_cannot_be_the_site_is_left_alone(given, told, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "taken").mkdir()
    (tmp_path / "taken" / "mine.txt").write_text("mine")
    assert main(given) == 2
    assert told in capsys.readouterr().err
    assert (tmp_path / "taken" / "mine.txt").read_text() == "mine"


def test_a_course_json_of_the_users_does_not_make_a_folder_a_site(tmp_path, capsys):
    (tmp_path / "course.json").write_text('{"room": 12}')
    assert main(["site", str(tmp_path)]) == 2
    assert "contains other files" in capsys.readouterr().err


@pytest.mark.slow
def test_without_npm_one_line_says_what_is_missing(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(shutil, "which", lambda name: None)
    assert main(["site", str(tmp_path / "new"), "--lectures", "0"]) == 2
    assert "install Node.js" in capsys.readouterr().err
    assert not (tmp_path / "new").exists()


@pytest.fixture
def written(tmp_path, monkeypatch):
    """Return what writes a site into one and the same folder, and returns its files."""
    without_python(tmp_path / "python", monkeypatch)

    def write(*options):
        assert command("site", tmp_path / "site", *options).status == 0
        return files_of_site(tmp_path / "site")

    return write


@pytest.mark.slow
def test_the_site_of_one_lecture_has_that_lecture_and_its_template(written):
    files = written("--lectures", 0)
    course = json.loads(files["course.json"])
    assert [lecture["number"] for lecture in course["lectures"]] == [0]
    assert "exercises/demo.py" in files
    assert b'template = "ours"' in files["course.toml"]


@pytest.mark.very_slow
def test_a_rerun_keeps_the_lectures_of_the_site(written):
    names = written("--lectures", 0).keys()
    assert written().keys() == names


@pytest.mark.very_slow
def test_lectures_are_added_to_those_of_the_site(written):
    written("--lectures", 1)
    course = json.loads(written("--lectures", 7)["course.json"])
    assert [lecture["number"] for lecture in course["lectures"]] == [1, 7]


def test_site_whose_lectures_cannot_be_read_is_left_alone(tmp_path):
    write_edition(tmp_path, {"lectures/0.json": b"0", "course.json": b"{"})
    assert "course.json is damaged" in refusal("site", tmp_path, "--lectures", 7)


@pytest.mark.slow
def test_a_solved_template_is_refused_before_a_site_is_written(tmp_path):
    course = own_course(tmp_path / "own")
    shutil.copy(course / "tests/solutions/exercise42.py", course / "exercises")
    assert "already earns" in refusal("site", tmp_path / "site", "--course", course)
    assert not (tmp_path / "site").exists()


def test_ctrl_c_leaves_the_earlier_site(tmp_path, monkeypatch):
    write_edition(tmp_path, {"lectures/0.json": b"0", "course.json": b"0"})
    before = files_in(tmp_path)
    monkeypatch.setattr("os.fsync", mock.Mock(side_effect=[None, None, KeyboardInterrupt]))
    with pytest.raises(KeyboardInterrupt):
        write_edition(tmp_path, {"lectures/1.json": b"1", "course.json": b"1"})
    assert files_in(tmp_path) == before


@pytest.mark.very_slow
def test_a_site_keeps_a_copy_of_its_own_templates_to_recognize_provided_code(written):
    files = written("--lectures", 0)
    templates = decode_manifest(files[TEMPLATE_MANIFEST], TEMPLATE_MANIFEST, remedy="").files
    assert templates["exercises/demo.py"].text == files["exercises/demo.py"]
    assert "exercises/exercise2.py" not in templates


@pytest.mark.very_slow
def test_the_site_has_every_lecture_and_lists_each_of_its_files(written, tmp_path):
    files = written()
    course = json.loads(files["course.json"])
    assert [lecture["number"] for lecture in course["lectures"]] == list(range(22))
    assert {"send", "receive"} <= {name["label"] for name in course["names"]["self.medium"]}
    listed = [*json.loads(files["files.json"])[1:], "files.json"]
    assert sorted(listed) == sorted(files_in(tmp_path / "site"))
    assert {"emulators/Device.py", "exercises/exercise1.py", "ex9data/books.zip"} <= set(files)


@pytest.mark.very_slow
def test_the_site_of_an_outside_course_has_its_lectures_without_hidden_cases(written, tmp_path):
    files = written("--course", own_course(tmp_path / "own", hidden=True), "--lectures", "42-44")
    course = json.loads(files["course.json"])
    assert course["title"] == "Rings and numbers"
    assert "data/names.txt" in files
    assert [name for name in files if b"secret_judgement" in files[name]] == []


@pytest.mark.very_slow
def test_writing_again_withdraws_pictures_and_keeps_files_of_others(written, tmp_path):
    assert "pictures/docs/lectures/pictures/run-01.svg" in written("--lectures", "0,1")
    (tmp_path / "site" / "CNAME").write_text("mine")
    files = written("--lectures", 3, "--withdraw", "0-1")
    pictures = {name.rpartition("/")[2] for name in files if name.startswith("pictures/")}
    assert {name for name in pictures if name.startswith("run-")} == {"run-03.svg"}
    assert pictures >= {"clock_exercise.svg", "site.png"}
    assert files["CNAME"] == b"mine"


@pytest.mark.very_slow
def test_a_mistake_in_the_controls_of_a_lecture_is_one_line(tmp_path):
    course = own_course(tmp_path / "own")
    (course / "lectures/lecture43_ring/site.toml").write_text("[[field]]\nlabel = 3")
    assert "site.toml: Expected `str`" in refusal("site", tmp_path / "site", "--course", course)


@pytest.mark.very_slow
def test_writing_over_a_site_of_the_release_removes_only_what_was_its_own(written, tmp_path):
    obsolete = ["example.html", "pyodide.mjs", "pyodide.asm.mjs", "pictures/lectures/old.svg"]
    own = ["CNAME", "slides/1.html", "pictures/teacher.png"]
    lecture = {"number": 0, "text": "![](pictures/lectures/old.svg)"}
    site = tmp_path / "site"
    for name in obsolete + own:
        (site / name).parent.mkdir(parents=True, exist_ok=True)
        (site / name).write_text("earlier")
    (site / "course.json").write_text(json.dumps({"lectures": [lecture]}))
    (site / "files.json").write_text(json.dumps(["./", *obsolete, *own]))
    files = written("--lectures", 0)
    assert {name for name in files if files[name] == b"earlier"} == set(own)
    assert not (site / "pictures/lectures").exists()
