"""Each student's page goes into an archive that Moodle, Canvas or ILIAS takes."""

import io
import zipfile

import pytest

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.sheets import StudentPage, check_feedback, write_feedback
from emulators.teaching.grading.grades import Student, System

IDA = Student("Holm_Ida_iholm_6021", System.ILIAS, number="6021")


@pytest.fixture
def page(tmp_path):
    (tmp_path / "page.html").write_text("<p>Well")
    return tmp_path / "page.html"


def packed(path, *names):
    with zipfile.ZipFile(path, "w") as archive:
        for name in names:
            archive.writestr(name, "")
    return path


def contents(path):
    with zipfile.ZipFile(path) as archive:
        return {name: archive.read(name) for name in archive.namelist()}


def test_moodle_gets_a_page_for_everybody_who_has_a_number(tmp_path, page):
    path = packed(tmp_path / "back.zip", "Bo_1_assignsubmission_file/feedback.html")
    ida = Student("ida", System.MOODLE, "../Ida_Holm", "731")
    pages = [StudentPage(ida, page), StudentPage(Student("Default", System.MOODLE), page)]
    lines, is_complete = write_feedback(path, System.MOODLE, pages)
    assert contents(path) == {"Ida Holm_731_assignsubmission_file/feedback.html": b"<p>Well"}
    assert lines[1] == "No feedback, because Moodle has no folder for them alone: Default."
    assert not is_complete


def test_feedback_of_an_earlier_grading_does_not_stay(tmp_path):
    path = packed(tmp_path / "back.zip", "Bo_1_assignsubmission_file/feedback.html")
    write_feedback(path, System.MOODLE, [])
    assert contents(path) == {}


def test_ilias_gets_its_folders_inside_one_named_like_the_archive(tmp_path, page):
    write_feedback(tmp_path / "back.zip", System.ILIAS, [StudentPage(IDA, page)])
    assert list(contents(tmp_path / "back.zip")) == ["back/Holm_Ida_iholm_6021/feedback.html"]


def test_the_archive_that_ilias_gave_out_is_filled_also_a_second_time(tmp_path, page):
    folders = ["multi_7/", "multi_7/Berg_Ida_ib_6021/", "multi_7/Lund_Bo_bl_6022/"]
    path = packed(tmp_path / "multi_7.zip", *folders)
    for _ in range(2):
        pages = [StudentPage(IDA, page), StudentPage(Student("Ek_7", System.ILIAS), page)]
        lines, _ = write_feedback(path, System.ILIAS, pages)
        assert list(contents(path)) == [*folders, f"{folders[1]}feedback.html"]
        assert lines[1].endswith("has no folder for them: Ek_7.")


@pytest.mark.parametrize("system", [System.MOODLE, System.CANVAS, System.ILIAS])
def test_another_file_is_not_overwritten(tmp_path, page, system):
    download = packed(tmp_path / "download.zip", "Bo_1_assignsubmission_file/exercise1.py")
    for path in (download, page):
        with pytest.raises(UsageError, match="not a feedback archive"):
            write_feedback(path, system, [StudentPage(Student("bo_1", system, number="1"), page)])


def pack_for_canvas(folder, page, *uploads):
    student = Student("ida_7", System.CANVAS, uploads=uploads)
    result = write_feedback(
        folder / "back.zip", System.CANVAS, [StudentPage(student, page, "9 -->")]
    )
    return contents(folder / "back.zip"), result


def test_canvas_gets_a_page_under_the_name_of_an_upload_with_a_preface(tmp_path, page):
    for _ in range(2):
        files, _ = pack_for_canvas(tmp_path, page, "ida_7_92_proof.pdf", "ida_7_91_a.py")
        text = files["ida_7_91_a.py"].decode("utf-8-sig")
        assert "rename it to feedback.html" in " ".join(text.split())
        assert text.endswith("9 --&gt;\n-->\n<p>Well")


def test_canvas_gets_an_archive_for_an_archive(tmp_path, page):
    files, _ = pack_for_canvas(tmp_path, page, "ida_7_91_work.zip")
    assert contents(io.BytesIO(files["ida_7_91_work.zip"])) == {"feedback.html": b"<p>Well"}


def test_canvas_gets_no_name_that_it_takes_for_a_link(tmp_path, page):
    files, _ = pack_for_canvas(tmp_path, page, "ida_7_91_linkstate.py")
    assert list(files) == ["ida_7_91_feedback-linkstate.py"]


def test_canvas_takes_no_feedback_without_an_uploaded_file(tmp_path, page):
    files, result = pack_for_canvas(tmp_path, page)
    assert (files, result.is_complete) == ({}, False)


def test_other_systems_take_no_feedback(tmp_path):
    with pytest.raises(UsageError, match="for Moodle, Canvas and ILIAS"):
        check_feedback(tmp_path / "back.zip", System.BLACKBOARD)
