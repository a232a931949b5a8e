"""Each student's page goes into an archive that Moodle, Canvas or ILIAS takes."""

import io
import zipfile
from pathlib import Path

import pytest

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.sheets import StudentPage, check_feedback, write_feedback
from emulators.teaching.grading.grades import Student, System
from tests.framework.teaching.classroom.messages import find_lines

IDA = Student("Holm_Ida_iholm_6021", System.ILIAS, number="6021")


@pytest.fixture
def page(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    page = Path("results/page.html")
    page.parent.mkdir()
    page.write_text("<p>Well")
    return page


def packed(path, *names):
    with zipfile.ZipFile(path, "w") as archive:
        for name in names:
            archive.writestr(name, "")
    return path


def contents(path):
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def test_moodle_gets_a_page_for_everybody_who_has_a_number(page, snapshot):
    path = packed(Path("back.zip"), "Bo_1_assignsubmission_file/feedback.html")
    ida = Student("ida", System.MOODLE, "../Ida_Holm", "731")
    pages = [StudentPage(ida, page), StudentPage(Student("Default", System.MOODLE), page)]
    lines, is_complete = write_feedback(path, System.MOODLE, pages)
    assert contents(path) == {"Ida Holm_731_assignsubmission_file/feedback.html": b"<p>Well"}
    assert "Default" in "".join(lines)
    assert lines == snapshot
    assert not is_complete


def test_feedback_of_an_earlier_grading_does_not_stay(tmp_path):
    path = packed(tmp_path / "back.zip", "Bo_1_assignsubmission_file/feedback.html")
    write_feedback(path, System.MOODLE, [])
    assert contents(path) == {}


def test_ilias_gets_its_folders_inside_one_named_like_the_archive(tmp_path, page):
    write_feedback(tmp_path / "back.zip", System.ILIAS, [StudentPage(IDA, page)])
    assert list(contents(tmp_path / "back.zip")) == ["back/Holm_Ida_iholm_6021/feedback.html"]


def test_the_archive_that_ilias_gave_out_is_filled_also_a_second_time(page, snapshot):
    folders = ["multi_7/", "multi_7/Berg_Ida_ib_6021/", "multi_7/Lund_Bo_bl_6022/"]
    path = packed(Path("multi_7.zip"), *folders)
    for _ in range(2):
        pages = [StudentPage(IDA, page), StudentPage(Student("Ek_7", System.ILIAS), page)]
        lines, is_complete = write_feedback(path, System.ILIAS, pages)
        assert list(contents(path)) == [*folders, f"{folders[1]}feedback.html"]
        assert not is_complete
    assert find_lines("\n".join(lines), "Ek_7") == snapshot


@pytest.mark.parametrize("system", [System.MOODLE, System.CANVAS, System.ILIAS])
def test_another_file_is_not_overwritten(page, system, snapshot):
    download = packed(Path("download.zip"), "Bo_1_assignsubmission_file/exercise1.py")
    for path in (download, page):
        before = path.read_bytes()
        with pytest.raises(UsageError, match=path.name) as refusal:
            write_feedback(path, system, [StudentPage(Student("bo_1", system, number="1"), page)])
        assert path.read_bytes() == before
        if (system, path) == (System.MOODLE, download):
            assert str(refusal.value) == snapshot


def pack_for_canvas(folder, page, *uploads):
    student = Student("ida_7", System.CANVAS, uploads=uploads)
    result = write_feedback(
        folder / "back.zip", System.CANVAS, [StudentPage(student, page, "9 -->")]
    )
    return contents(folder / "back.zip"), result


def test_canvas_gets_a_page_under_the_name_of_an_upload_with_a_preface(tmp_path, page, snapshot):
    for _ in range(2):
        files, _ = pack_for_canvas(tmp_path, page, "ida_7_92_proof.pdf", "ida_7_91_a.py")
        text = files["ida_7_91_a.py"].decode("utf-8-sig")
        assert "feedback.html" in text
        assert text.endswith("9 --&gt;\n-->\n<p>Well")
    assert text == snapshot


def test_canvas_gets_an_archive_for_an_archive(tmp_path, page):
    files, _ = pack_for_canvas(tmp_path, page, "ida_7_91_work.zip")
    assert contents(io.BytesIO(files["ida_7_91_work.zip"])) == {"feedback.html": b"<p>Well"}


def test_canvas_gets_no_name_that_it_takes_for_a_link(tmp_path, page):
    files, _ = pack_for_canvas(tmp_path, page, "ida_7_91_linkstate.py")
    assert list(files) == ["ida_7_91_feedback-linkstate.py"]


def test_canvas_takes_no_feedback_without_an_uploaded_file(tmp_path, page):
    files, result = pack_for_canvas(tmp_path, page)
    assert (files, result.is_complete) == ({}, False)


def test_other_systems_take_no_feedback(tmp_path, snapshot):
    with pytest.raises(UsageError, match="Blackboard") as refusal:
        check_feedback(tmp_path / "back.zip", System.BLACKBOARD)
    assert str(refusal.value) == snapshot
