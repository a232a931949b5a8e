"""Each copy of a program's folder equals the original, although it reuses the copy before it."""

import os
import shutil
import sys

import pytest

from emulators.execution.isolation.program_copy import copy_program, set_copy_aside


def read_tree(folder):
    return {
        path.relative_to(folder): path.read_text() if path.is_file() else None
        for path in folder.rglob("*")
    }


def write_old_file(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    os.utime(path, (1_000_000_000, 1_000_000_000))


@pytest.fixture
def original(tmp_path):
    write_old_file(tmp_path / "original/program.py", "one")
    write_old_file(tmp_path / "original/data/notes.txt", "two")
    return tmp_path / "original"


@pytest.fixture
def copy_again(original, tmp_path):
    """Copy `original` to the folder `first`. The result sets that aside, and makes another copy."""
    copy_program(original, tmp_path / "first")

    def make_second_copy(folder=original):
        set_copy_aside(tmp_path / "first")
        copy_program(folder, tmp_path / "second")
        return read_tree(tmp_path / "second")

    return make_second_copy


def test_unchanged_files_are_not_copied_again(original, copy_again, monkeypatch):
    monkeypatch.setattr(shutil, "copyfile", lambda source, _: pytest.fail(source))
    assert copy_again() == read_tree(original)


def test_spare_copy_of_another_worker_is_left_alone(original, tmp_path, monkeypatch):
    copy_program(original, tmp_path / "first")
    file_id = (tmp_path / "first/program.py").stat().st_ino
    set_copy_aside(tmp_path / "first")
    monkeypatch.setattr(os, "getpid", lambda: 0)
    copy_program(original, tmp_path / "second")
    assert (tmp_path / "second/program.py").stat().st_ino != file_id


CHANGES = {
    "edited": lambda folder: (folder / "program.py").write_text("six"),
    "added": lambda folder: write_old_file(folder / "logs/log.txt", "new"),
    "removed": lambda folder: shutil.rmtree(folder / "data"),
    "renamed": lambda folder: (folder / "data/notes.txt").replace(folder / "program.py"),
    "a folder": lambda folder: ((folder / "program.py").unlink(), (folder / "program.py").mkdir()),
    "a file": lambda folder: (shutil.rmtree(folder / "data"), (folder / "data").touch()),
}


@pytest.mark.parametrize("changed_folder", ["original", "first"])
@pytest.mark.parametrize("change", CHANGES)
def test_copy_equals_the_original_after_a_change(
    change, changed_folder, original, copy_again, tmp_path
):
    CHANGES[change](tmp_path / changed_folder)
    assert copy_again() == read_tree(original)


def test_other_program_with_equal_sizes_and_times_gets_its_own_files(copy_again, tmp_path):
    write_old_file(tmp_path / "other/program.py", "ten")
    assert copy_again(tmp_path / "other") == read_tree(tmp_path / "other")


@pytest.mark.skipif(sys.platform == "win32", reason="a link needs a privilege")
def test_link_in_a_copy_is_not_followed(original, copy_again, tmp_path):
    write_old_file(tmp_path / "elsewhere/letter.txt", "mine")
    shutil.rmtree(tmp_path / "first/data")
    (tmp_path / "first/data").symlink_to(tmp_path / "elsewhere")
    assert copy_again() == read_tree(original)
    assert (tmp_path / "elsewhere/letter.txt").exists()
