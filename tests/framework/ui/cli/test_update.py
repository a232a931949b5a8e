"""`new --update` brings a newer handout into a student's folder, and loses no work."""

import base64
import csv
import errno
import hashlib
import json
import os
import random
import shutil
import zipfile
import zlib
from pathlib import Path

import pytest

from emulators.execution.course.editor_settings import RUFF_SETTINGS
from tests.framework.command_line import command, refusal

FILE = "exercises/exercise1.py"
GIVEN = b'"""Gosip."""\n\nLIMIT = 3\n\n\ndef run():\n    todo()\n'
RECORD = ".given.json"
needs_permissions = pytest.mark.skipif(
    os.name == "nt" or os.geteuid() == 0, reason="modes of folders bind neither Windows nor root"
)


def corrected(text):
    return text.replace(b"Gosip", b"Gossip")


def solved(text):
    return text.replace(b"todo()", b"return 42")


def with_hint(text):
    return text.replace(b"todo()", b"todo('tell a neighbor')")


def write(folder, files):
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def contents(folder):
    files = (file for file in folder.rglob("*") if file.is_file())
    return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}


def recorded(content):
    """Return the entry of a file in a record of format 1, which stays readable."""
    digest = hashlib.sha256(content).hexdigest()[:20]
    return {"digest": digest, "packed": base64.b64encode(zlib.compress(content)).decode()}


def edit_record(folder, **values):
    (folder / RECORD).write_text(json.dumps(json.loads((folder / RECORD).read_text()) | values))


class Term:
    """A student's folder from the handout of week 1, and the handouts of later weeks."""

    def __init__(self, home):
        self.home, self.week = home, 0
        self.folder = self.handout({FILE: GIVEN})

    def handout(self, files):
        self.week += 1
        folder = self.home / f"week{self.week}"
        write(folder, files)
        record = {"format": 1, "version": "1.1", "handed_out": f"2027-03-{self.week:02} 09:00:00"}
        entries = {name: recorded(content) for name, content in files.items()}
        (folder / RECORD).write_text(json.dumps(record | {"files": entries}))
        return folder

    def work(self, content, name=FILE):
        write(self.folder, {name: content})

    def words(self, source):
        source = self.handout(source) if isinstance(source, dict) else source
        return "new", "--update", "--from", source, self.folder

    def update(self, source, *more, status=0):
        answer = command(*self.words(source), *more)
        assert answer.status == status, answer
        return answer.out + answer.err

    def refusal(self, source):
        words = self.words(source)
        before = contents(self.folder)
        line = refusal(*words)
        assert contents(self.folder) == before
        return line

    @property
    def files(self):
        return {name: text for name, text in contents(self.folder).items() if name != RECORD}


@pytest.fixture
def term(tmp_path):
    return Term(tmp_path)


# -- what becomes of a file


def test_an_untouched_file_is_replaced_and_a_new_one_added(term):
    newer = {FILE: corrected(GIVEN), "tests/lectures/test_lecture2.py": b"pass\n"}
    said = term.update(newer)
    assert term.files == newer
    assert f"replaced  {FILE}\n" in said
    assert "added     tests/lectures/test_lecture2.py\n" in said


def test_a_correction_is_merged_with_work_which_is_also_kept_as_it_was(term):
    term.work(solved(GIVEN))
    said = term.update({FILE: corrected(GIVEN)})
    assert term.files == {FILE: solved(corrected(GIVEN)), f"{FILE}.old": solved(GIVEN)}
    assert f"merged    {FILE}: your previous version is {FILE}.old\n" in said


def test_a_second_merge_keeps_the_copy_of_the_first(term):
    term.work(solved(GIVEN))
    term.update({FILE: corrected(GIVEN)})
    term.update({FILE: corrected(GIVEN).replace(b"3", b"4")})
    assert term.files == {
        FILE: solved(corrected(GIVEN)).replace(b"3", b"4"),
        f"{FILE}.old": solved(GIVEN),
        f"{FILE}.old2": solved(corrected(GIVEN)),
    }


def test_the_same_update_again_changes_nothing(term):
    term.work(solved(GIVEN))
    newer = term.handout({FILE: corrected(GIVEN)})
    term.update(newer)
    before = contents(term.folder)
    assert " already has the handout of 2027-03-02" in term.update(newer)
    assert contents(term.folder) == before


@pytest.mark.parametrize("change", [solved, bytes])
def test_line_ends_and_byte_order_mark_of_windows_are_no_work_and_stay(term, change):
    def saved(text):
        return b"\xef\xbb\xbf" + text.replace(b"\n", b"\r\n")

    term.work(saved(change(GIVEN)))
    term.update({FILE: corrected(GIVEN)})
    assert term.files[FILE] == saved(change(corrected(GIVEN)))
    assert (f"{FILE}.old" in term.files) == (change is solved)


@pytest.mark.parametrize(
    ("own", "new", "reason"),
    [
        (solved(GIVEN), with_hint(GIVEN), "your change at line 7"),
        (b"import a\n" + GIVEN, b"import b\n" + GIVEN, "your change at line 1"),
        (GIVEN + b"    return LIMIT +\n", corrected(GIVEN), "syntax error"),
        (
            b"import os\n" + GIVEN,
            GIVEN.replace(b"LIMIT = 3", b"from __future__ import annotations"),
            "syntax error",
        ),
        (GIVEN + "# s\xf8ren\n".encode("cp1252"), corrected(GIVEN), "UTF-8"),
        (solved(GIVEN).decode().encode("utf-16"), corrected(GIVEN), "UTF-8"),
        (GIVEN + b"\n" * 5000, corrected(GIVEN), "too long"),
    ],
    ids=["same line", "same place", "broken", "broken together", "cp1252", "utf-16", "long"],
)
def test_what_cannot_be_merged_stays_and_gets_the_new_version_beside_it(term, own, new, reason):
    term.work(own)
    said = term.update({FILE: new}, "--quiet", status=1)
    assert term.files == {FILE: own, f"{FILE}.new": new}
    assert said.startswith(f"  beside    {FILE}: the new version is {FILE}.new; ")
    assert reason in said


@pytest.mark.slow
def test_changes_in_different_lines_all_arrive(term):
    draw = random.Random(1)
    lines = [f"line {number}\n" for number in range(40)]
    base = "".join(lines).encode()
    names = [f"notes/{number}.txt" for number in range(30)]
    term.update({FILE: GIVEN} | dict.fromkeys(names, base))
    newer = {FILE: GIVEN}
    expected = {}
    for name in names:
        own = lines[:]
        new = lines[:]
        both = lines[:]
        for at in draw.sample(range(0, 40, 2), 8):
            change = draw.choice(["", f"other {at}\n", f"more {at}\n{lines[at]}"])
            for text in (both, *draw.choice([[own], [new], [own, new]])):
                text[at] = change
        term.work("".join(own).encode(), name)
        newer[name] = "".join(new).encode()
        expected[name] = "".join(both).encode()
    term.update(newer)
    assert {name: term.files[name] for name in names} == expected


def test_a_binary_file_is_replaced_byte_for_byte_and_never_merged(term):
    term.update({FILE: GIVEN, "a.bin": b"\0\r\n1", "b.bin": b"\0\r\n1"})
    term.work(b"\0\n1", "b.bin")
    term.update({FILE: GIVEN, "a.bin": b"\0\r\n2", "b.bin": b"\0\r\n2"}, status=1)
    assert term.files == {
        FILE: GIVEN,
        "a.bin": b"\0\r\n2",
        "b.bin": b"\0\n1",
        "b.bin.new": b"\0\r\n2",
    }


def test_a_deleted_file_comes_back(term):
    (term.folder / FILE).unlink()
    assert f"restored  {FILE}" in term.update({FILE: GIVEN})
    assert term.files == {FILE: GIVEN}


def test_a_file_or_folder_of_the_student_keeps_its_name(term):
    own = {"a.py": b"mine = 1\n", "a.py.new": b"mine = 2\n", "b.py/notes": b"mine"}
    write(term.folder, own)
    term.update({FILE: GIVEN, "a.py": b"a = 1\n", "b.py": b"b = 1\n"}, status=1)
    assert term.files == {FILE: GIVEN, **own, "a.py.new2": b"a = 1\n", "b.py.new": b"b = 1\n"}


def test_a_withdrawn_file_goes_unless_it_has_work(term):
    term.update({FILE: GIVEN, "gone/a.py": GIVEN, "b.py": GIVEN})
    term.work(solved(GIVEN), "b.py")
    said = term.update({FILE: GIVEN})
    assert term.files == {FILE: GIVEN, "b.py": solved(GIVEN)}
    assert not (term.folder / "gone").exists()
    assert "removed   gone/a.py" in said
    assert "kept      b.py" in said


def test_a_file_that_was_withdrawn_is_merged_when_it_comes_back(term):
    term.work(solved(GIVEN), FILE)
    for _ in range(2):
        term.update({"other.py": GIVEN})
    term.update({FILE: corrected(GIVEN)})
    assert term.files[FILE] == solved(corrected(GIVEN))


def test_a_version_that_was_never_merged_is_no_base_after_a_withdrawal(term):
    term.work(b"all = 'mine'\n", FILE)
    term.update({FILE: corrected(GIVEN)}, status=1)
    term.update({"other.py": GIVEN})
    term.update({FILE: corrected(GIVEN)}, status=1)
    assert term.files[f"{FILE}.new"] == corrected(GIVEN)


def test_nothing_is_written_through_a_link(term, tmp_path):
    (term.folder / FILE).rename(tmp_path / "elsewhere.py")
    (term.folder / FILE).symlink_to(tmp_path / "elsewhere.py")
    assert "yours is a link" in term.update({FILE: corrected(GIVEN)}, status=1)
    assert term.files == {FILE: GIVEN, f"{FILE}.new": corrected(GIVEN)}
    assert (term.folder / FILE).is_symlink()


def test_the_files_of_the_framework_share_a_line(term):
    said = term.update({FILE: GIVEN, "emulators/a.py": GIVEN, "emulators/b.py": GIVEN})
    assert said.splitlines()[1:] == ["  added     emulators/: 2 files of the framework"]


# -- after a conflict


@pytest.fixture
def conflict(term):
    term.work(solved(GIVEN))
    term.update({FILE: with_hint(GIVEN)}, status=1)
    return term


def test_a_version_that_waits_is_named_again(conflict):
    assert f"waiting   {FILE}" in conflict.update({FILE: with_hint(GIVEN)}, status=1)
    assert conflict.files == {FILE: solved(GIVEN), f"{FILE}.new": with_hint(GIVEN)}


def test_a_later_version_takes_the_place_of_the_one_that_waits(conflict):
    conflict.update({FILE: corrected(with_hint(GIVEN))}, status=1)
    assert conflict.files == {FILE: solved(GIVEN), f"{FILE}.new": corrected(with_hint(GIVEN))}


def test_work_in_the_version_that_waits_is_not_lost(conflict):
    conflict.work(b"half = 'merged'\n", f"{FILE}.new")
    conflict.update({FILE: corrected(with_hint(GIVEN))}, status=1)
    assert conflict.files[f"{FILE}.new"] == b"half = 'merged'\n"
    assert conflict.files[f"{FILE}.new2"] == corrected(with_hint(GIVEN))


def test_once_it_is_deleted_corrections_are_merged_again(conflict):
    (conflict.folder / f"{FILE}.new").unlink()
    conflict.update({FILE: corrected(with_hint(GIVEN))})
    assert conflict.files[FILE] == solved(corrected(GIVEN))


def test_it_goes_away_when_the_student_has_copied_it(conflict):
    conflict.work(with_hint(GIVEN))
    conflict.update({FILE: with_hint(GIVEN)})
    assert conflict.files == {FILE: with_hint(GIVEN)}


@pytest.mark.slow
def test_grading_takes_neither_the_record_nor_a_copy_for_the_exercise(conflict, tmp_path):
    (conflict.folder / FILE).rename(conflict.folder / f"{FILE}.old")
    shutil.copytree(conflict.folder, tmp_path / "class" / "ada")
    gradebook = tmp_path / "grades.csv"
    command("grade", "--lecture", 1, "--submissions", tmp_path / "class", "--gradebook", gradebook)
    (row,) = csv.DictReader(gradebook.read_text("utf-8-sig").splitlines())
    assert (row["status"], "exercise1.py" in row["note"]) == ("no program", True)


# -- sources


def zipped(folder, top=""):
    with zipfile.ZipFile(folder.with_suffix(".zip"), "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in contents(folder).items():
            archive.writestr(top + name, content)
    return folder.with_suffix(".zip")


@pytest.mark.parametrize("top", ["", "course-main/", "week\\"])
def test_a_handout_may_be_a_zip_archive(term, top):
    term.update(zipped(term.handout({FILE: corrected(GIVEN)}), top))
    assert term.files == {FILE: corrected(GIVEN)}


def test_course_names_the_handout_and_the_folder_is_found_from_inside(term, monkeypatch):
    monkeypatch.chdir(term.folder / "exercises")
    assert (
        command("new", "--update", "--course", term.handout({FILE: corrected(GIVEN)})).status == 0
    )
    assert term.files == {FILE: corrected(GIVEN)}


def test_without_update_the_newer_files_are_only_listed(term):
    newer = term.handout({FILE: corrected(GIVEN)})
    before = contents(term.folder)
    said = command("new", "--from", newer, term.folder).out
    assert f"\n  {FILE}\n" in said
    assert f"new --update --from {newer} {term.folder}\n" in said
    assert contents(term.folder) == before


@pytest.mark.parametrize("older", [{"handed_out": "2027-02-01 09:00:00"}, {"version": "1.0"}])
def test_an_older_source_is_taken_only_on_request(term, older):
    source = term.handout({FILE: corrected(GIVEN)})
    edit_record(source, **older)
    assert "is older than your files" in term.refusal(source)
    term.update(source, "--allow-older")
    assert term.files == {FILE: corrected(GIVEN)}


def test_work_that_was_done_in_the_newer_handout_stays_work(term):
    newer = term.handout({FILE: GIVEN})
    write(newer, {FILE: solved(GIVEN)})
    assert "count as your work" in term.update(newer)
    term.update({FILE: corrected(GIVEN)})
    assert term.files[FILE] == solved(corrected(GIVEN))


def test_a_file_that_is_missing_in_the_handout_is_not_withdrawn(term):
    newer = term.handout({FILE: corrected(GIVEN)})
    (newer / FILE).unlink()
    assert f"are missing: {FILE}" in term.update(newer)
    assert term.files == {FILE: GIVEN}


@pytest.mark.parametrize("name", ["../a.py", "/a.py", "..\\a.py", "C:a.py", ".git/config", RECORD])
def test_a_path_that_leads_outside_is_refused(term, name):
    newer = term.handout({FILE: GIVEN})
    edit_record(newer, files={name: {"digest": "0"}})
    assert "which is not a course" in term.refusal(zipped(newer))


def test_a_link_out_of_the_handout_is_refused(term, tmp_path):
    newer = term.handout({FILE: corrected(GIVEN)})
    (newer / FILE).rename(tmp_path / "private")
    (newer / FILE).symlink_to(tmp_path / "private")
    assert "leads out of the handout" in term.refusal(newer)


def test_what_is_no_handout_is_refused(term, tmp_path):
    write(tmp_path, {"empty/a.py": b"", "broken.zip": b"PK"})
    assert "there is no folder or zip archive" in term.refusal(tmp_path / "nothing")
    assert "is not a handout" in term.refusal(tmp_path / "empty")
    assert "cannot unpack" in term.refusal(tmp_path / "broken.zip")
    assert "is the folder to be updated" in term.refusal(term.folder)
    assert "--from NEWER" in refusal("new", "--update", term.folder)
    assert "has no exercises" in refusal("new", "--update", tmp_path / "empty")


def test_a_handout_beyond_the_limit_is_refused(term):
    newer = term.handout({FILE: GIVEN})
    edit_record(newer, files={str(number): {} for number in range(20_001)})
    assert "the limit is 20,000" in term.refusal(newer)


# -- mishaps


@pytest.mark.parametrize("record", [b"", b"[]", b"<<<<<<< HEAD\n", b'{"format": 1, "files": 3}'])
def test_a_damaged_record_is_named(term, record):
    term.work(record, RECORD)
    assert f"{RECORD} is damaged: restore it" in term.refusal({FILE: corrected(GIVEN)})


def test_without_its_record_a_folder_gets_new_versions_beside_its_files(term):
    term.work(b"same = 1\n", "same.py")
    (term.folder / RECORD).unlink()
    term.update({FILE: corrected(GIVEN), "same.py": b"same = 1\n"}, status=1)
    assert term.files == {FILE: GIVEN, f"{FILE}.new": corrected(GIVEN), "same.py": b"same = 1\n"}


def test_a_record_of_a_later_format_asks_for_an_upgrade(term):
    edit_record(term.folder, format=2)
    assert "written by a newer version of Exercise Runner" in term.refusal({FILE: GIVEN})


@pytest.mark.parametrize(
    ("mishap", "status"), [(OSError(errno.ENOSPC, "No space"), 2), (KeyboardInterrupt(), 130)]
)
def test_a_full_disk_or_ctrl_c_changes_nothing(term, monkeypatch, mishap, status):
    def flush(descriptor):
        if next(flushes) == 3:
            raise mishap

    flushes = iter(range(10))
    term.work(solved(GIVEN))
    newer = term.handout({FILE: corrected(GIVEN), "a/b.py": b""})
    before = contents(term.folder)
    monkeypatch.setattr(os, "fsync", flush)
    term.update(newer, status=status)
    assert contents(term.folder) == before
    assert not (term.folder / "a").exists()


@pytest.mark.parametrize("done", range(4))
def test_an_update_that_stopped_halfway_is_finished_by_the_next(term, monkeypatch, done):
    def replace(file, target):
        if next(replaced) == done:
            raise PermissionError(errno.EACCES, "open in another program")
        os.replace(file, target)

    replaced = iter(range(10))
    term.work(solved(GIVEN))
    newer = term.handout({FILE: corrected(GIVEN), "a.py": b""})
    with monkeypatch.context() as patch:
        patch.setattr(Path, "replace", replace)
        assert "no work is lost" in term.update(newer, status=2)
    term.update(newer)
    assert term.files == {FILE: solved(corrected(GIVEN)), f"{FILE}.old": solved(GIVEN), "a.py": b""}


@needs_permissions
@pytest.mark.parametrize("name", [FILE, "exercises"])
def test_what_is_read_only_stops_the_update_before_it_begins(term, name):
    (term.folder / name).chmod(0o555)
    assert "nothing was changed" in term.refusal({"a.py": b"", FILE: corrected(GIVEN)})


# -- merges that are clean, but wrong

PROGRAM = b"import time\n\nLIMIT = 3\n\n\nclass Client: ...\n\n\ndef run():\n    todo()\n"
MOVED = PROGRAM.replace(b"LIMIT = 3\n\n\nclass Client: ...", b"from given import LIMIT, Client")


@pytest.mark.parametrize(
    ("work", "new", "reason"),
    [
        (b"def wait(): time.sleep(1)\n", PROGRAM.replace(b"import time\n", b""), "use time"),
        (b"LIMIT = 4\n", MOVED, "no longer defines LIMIT"),
        (b"class Client: patience = 1\n", MOVED, "no longer defines Client"),
        (b"Client.patience = 1\n", MOVED, "no longer defines Client"),
    ],
)
def test_a_merge_that_would_break_or_ignore_work_is_refused(term, work, new, reason):
    term.update({FILE: PROGRAM})
    term.work(PROGRAM + work)
    assert reason in term.update({FILE: new}, status=1)
    assert term.files == {FILE: PROGRAM + work, f"{FILE}.new": new}


def test_work_that_only_uses_what_has_moved_is_merged(term):
    work = b"def wait(time): return Client(), LIMIT, time\n"
    new = MOVED.replace(b"import time\n", b"")
    term.update({FILE: PROGRAM})
    term.work(PROGRAM + work)
    term.update({FILE: new})
    assert term.files[FILE] == new + work


# -- files that the user may have too


def test_a_users_own_changelog_is_left_alone(term):
    term.work(b"Mine", "CHANGELOG.md")
    term.update({FILE: GIVEN, "CHANGELOG.md": b"Ours"})
    assert term.files == {FILE: GIVEN, "CHANGELOG.md": b"Mine"}


@pytest.mark.parametrize("name", ["ruff.toml", ".ruff.toml", "pyproject.toml"])
def test_a_students_own_settings_for_ruff_are_not_overridden(term, name):
    term.work(b"[tool.ruff]\n", name)
    term.update({FILE: GIVEN, "ruff.toml": RUFF_SETTINGS})
    assert term.files == {FILE: GIVEN, name: b"[tool.ruff]\n"}
