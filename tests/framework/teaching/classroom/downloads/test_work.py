"""The work is found among a student's files, and nothing leaves its archive."""

import io
import re
import subprocess
import sys
import tarfile
import zipfile
from contextlib import ExitStack

import pytest

from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.batch import submitted_files
from emulators.teaching.classroom.batch.submitted_files import Entry
from emulators.teaching.classroom.downloads.download import read_download
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.downloads.paths import read_submission
from tests.exercise_runs import EXERCISES
from tests.framework.teaching.classroom.downloads.mishaps import with_password

FILE = "exercise1.py"
TEMPLATE = (EXERCISES / FILE).read_text("utf-8")
WORK = "class Gossip(Device):\n    name = 'Søren'\n"
UUID = "20481024-0c5e-4a11-9d27-5be0a6c47f13"
OTHER = "class Gossip(Device):\n    name = 'Ida'\n"


def packed(members):
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in members.items():
            archive.writestr(name, text)
    return content.getvalue()


@pytest.fixture
def found(tmp_path):
    """Hands in an archive with some members, and returns what is to be graded of it."""

    def found(members):
        (tmp_path / "a.zip").write_bytes(packed(members))
        return read_submission(tmp_path / "a.zip", FILE)

    return found


def work(entry):
    return dict(entry.files)[FILE].decode()


def test_folders_and_files_are_listed_by_name_without_notes(tmp_path):
    for name in ("zoe.ZIP", "ben.tar.gz", "cy.docx", "notes.txt", "grades.csv", ".DS_Store"):
        (tmp_path / name).write_bytes(b"")
    (tmp_path / "anna").mkdir()
    with ExitStack() as open_files:
        hand_ins = read_download(tmp_path, open_files).hand_ins
        assert [hand_in.student.submission for hand_in in hand_ins] == ["anna", "ben", "cy", "zoe"]
        with pytest.raises(UsageError, match="anna"):
            read_download(tmp_path / "anna", open_files)


@pytest.mark.parametrize(
    "path",
    [
        *(FILE, f"project-main/exercises/{FILE}", "Exercise 1.py", "exercise01.py", "gossip.py"),
        *("exercise1 (1).py", "exercise1.py.txt", "mine.txt", "mine", "exercise1_ü.PY", "demo.py"),
    ],
)
def test_the_work_wins_against_the_template_whatever_its_name(path, found):
    entry = found({f"given/{FILE}": f"# Ida Holm\n{TEMPLATE}", "exercise10.py": "b", path: WORK})
    assert (work(entry), entry.file, entry.rivals) == (WORK, path, ())


@pytest.mark.parametrize("path", ["../x/", "/", "a/../../", "C:/", "..\\"])
def test_no_path_leads_out_of_a_submission(path, found):
    entry = found({f"{path}{FILE}": WORK, f"{path}../data.txt": "x"})
    assert [name for name, _ in entry.files] == ["data.txt", FILE]


@pytest.mark.parametrize("encoding", ["utf-16-le", "utf-16-be"])
def test_a_file_is_read_in_utf16(encoding, found):
    assert work(found({FILE: f"\ufeff{WORK}".encode(encoding)})) == WORK


def test_a_file_is_read_in_the_code_page_of_windows(found):
    source = f"# Søren\n{WORK}"
    assert work(found({FILE: source.encode("cp1252")})) == source


def test_a_program_that_is_not_text_is_noted_beside_another(found):
    entry = found({FILE: WORK.encode("utf-16-le"), f"old/{FILE}": WORK})
    [obstacle] = entry.unread
    assert (FILE in obstacle, "old/" in obstacle) == (True, False)


def test_an_empty_module_from_powershell_is_no_obstacle(found):
    assert found({FILE: WORK, "__init__.py": "\r\n".encode("utf-16")}).unread == ()


def test_data_in_an_unknown_encoding_is_no_obstacle(found):
    entry = found({FILE: WORK, "key": b"\x81\xfe"})
    assert (work(entry), entry.unread) == (WORK, ())


def test_archives_are_opened_inside_each_other_and_side_by_side(found):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        member = tarfile.TarInfo(FILE)
        member.size = len(WORK.encode())
        archive.addfile(member, io.BytesIO(WORK.encode()))
    entry = found({"a.zip": packed({"a.pdf": "x"}), "b.zip": packed({"c.tgz": content.getvalue()})})
    assert (work(entry), entry.file) == (WORK, f"b.zip/c.tgz/{FILE}")


def test_archives_without_end_need_a_look(found):
    content = packed({FILE: WORK})
    for _ in range(30):
        content = packed({"a.zip": content})
    entry = found({"a.zip": content})
    assert (entry.undecided, "20" in entry.problem) == (True, True)


@pytest.mark.parametrize(
    "members",
    [
        {"pyvenv.cfg": "", f"src/{FILE}": WORK},
        {f"emulators/{FILE}": WORK},
        {"mine": packed({FILE: WORK})},
    ],
)
def test_work_in_an_odd_place_is_found(members, found):
    assert work(found(members)) == WORK


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize(
    "template", sorted(EXERCISES.glob("exercise*.py")), ids=lambda path: path.stem
)
@pytest.mark.parametrize("name", ["mine.py", "mine.txt"])
def test_the_template_of_no_lecture_wins(template, name, tmp_path):
    given = template.read_bytes()
    (tmp_path / "a.zip").write_bytes(packed({template.name: given, name: given + b"\nx = 1\n"}))
    assert read_submission(tmp_path / "a.zip", template.name).file == name


def test_typed_text_keeps_its_lines_and_their_indentation(found):
    page = "<p>class Gossip(Device):<br>&nbsp; &nbsp; less = 1 &lt; 2</p>"
    assert work(found({"onlinetext.html": page})) == "class Gossip(Device):\n    less = 1 < 2\n"


@pytest.mark.parametrize(
    "path",
    [
        *("tools.py", "ida_tools.py", "tools-2.py", "tools (1).py", "b.zip/tools.py"),
        *("tools-1-1.py", f"tools-{UUID}.py", f"tools (2)-3-{UUID}-1.py"),
    ],
)
def test_a_helper_is_found_by_the_name_under_which_it_is_imported(path, found):
    entry = found(
        {FILE: f"from tools import x\nimport random\n{WORK}", path: "x", "a_random.py": "y"}
    )
    files = dict(entry.files)
    assert (files["tools.py"], "random.py" in files) == (b"x", False)


@pytest.mark.parametrize(
    ("earlier", "later"),
    [("tools-7", f"tools-{UUID}"), ("tools-1", "tools-1-1"), ("my_tools-3", "tools-1")],
)
def test_of_several_helpers_the_latest_with_the_right_name_counts(earlier, later, found):
    entry = found({FILE: f"import tools\n{WORK}", f"{earlier}.py": "a", f"{later}.py": "b"})
    assert dict(entry.files)["tools.py"] == b"b"


def test_data_that_was_uploaded_again_has_the_name_that_the_program_opens(found, snapshot):
    entry = found({FILE: f"open('n-64.txt')\n{WORK}", "n-64-1.txt": "a", "n-64-2.txt": "b"})
    assert dict(entry.files)["n-64.txt"] == b"b"
    assert ("n-64-2.txt" in entry.remark, "n-64.txt" in entry.remark) == (True, True)
    assert entry.remark == snapshot


@pytest.mark.parametrize(
    ("members", "is_changed"),
    [
        ({FILE: WORK, "tools.txt": "a", "report.pdf": "b"}, False),
        ({FILE: f"import tools\n{WORK}", "tools.py": "a"}, False),
        ({FILE: f"{WORK}(", ".git/HEAD": "a"}, False),
        ({"mine.py": WORK}, True),
        ({FILE: WORK.encode("utf-16")}, True),
        ({FILE: f"import tools\n{WORK}", "tools-1.py": "a"}, True),
        ({FILE: f"import tools\n{WORK}", "tools_v2.py": "a"}, True),
        ({f"a/{FILE}": WORK, "data.txt": "a"}, True),
        ({FILE: WORK, ".settings": "a"}, True),
        ({"a.zip": packed({FILE: WORK})}, True),
    ],
    ids=lambda value: "",
)
def test_whatever_was_changed_or_chosen_is_marked(members, is_changed, tmp_path):
    for name, content in members.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    assert read_submission(tmp_path, FILE).is_extract == is_changed


@pytest.mark.parametrize(
    ("line", "path"),
    [
        ("from aux import (\n  x,\n)", "aux.py"),
        ("import sys, nul; x = nul.x", "nul.py"),
        ("import con.a; x = con.a.x", "con/a.py"),
        ("from tools import COM1 as a; x = a.x", "tools/COM1.py"),
        ("x = int(open('a 12:00?.txt').read()[-1])", "a 12:00?.txt"),
        ("x = int(open('prn/a.').read()[-1])", "prn/a."),
        ("""x = f"{open('aux.txt').read()[-1]}" """, "aux.txt"),
        ("x = len(t'aux.txt'.strings[0])", "aux.txt"),
    ],
)
def test_a_file_that_windows_cannot_name_is_renamed_and_still_found(line, path, found, tmp_path):
    entry = found({FILE: f"{line}\nprint(x)", path: "x = 7"})
    entry.write(tmp_path / "out")
    parts = {part for name, _ in entry.files for part in name.split("/")}
    assert path not in dict(entry.files)
    assert all(make_portable(part) == part for part in parts)
    command = [sys.executable, "-S", FILE]
    assert subprocess.check_output(command, cwd=tmp_path / "out").split() == [b"7"]


@pytest.mark.parametrize("name", ["con", "NUL.tar.gz", "aux .py", "lpt²", "a.", "a ", 'a"|\\b'])
def test_a_name_that_windows_forbids_gets_one_of_its_own(name):
    assert re.fullmatch(r"[\w ]+_[0-9a-f]{6}(\.\w+)*", make_portable(name))
    assert make_portable("console.py") == "console.py"
    assert make_portable("a:b") != make_portable("a?b")


def test_a_helper_is_no_rival_of_the_work_and_a_test_has_less_claim(found):
    members = {"base.py": OTHER, "test_exercise1.py": "import mine\nclass Mock(Device): ..."}
    entry = found({"mine.py": f"import base\n{WORK}", **members})
    assert [version.file for version in (entry, *entry.rivals)] == ["mine.py", "test_exercise1.py"]
    assert entry.claim < entry.rivals[0].claim


@pytest.mark.parametrize("line", ["from exercise1 import Gossip", "import exercise1"])
@pytest.mark.parametrize(
    ("beside", "module"),
    [(TEMPLATE, "exercises.exercise1"), (OTHER, "own_exercise1")],
    ids=["template", "own"],
)
def test_work_that_imports_the_exercise_file_does_not_import_itself(line, beside, module, found):
    entry = found({FILE: beside, "mine.py": f"{line}\n{WORK}"}).get_version("mine.py")
    assert work(entry).split()[1] == module
    assert ("own_exercise1.py" in dict(entry.files)) == (beside == OTHER)


def test_a_package_above_the_work_goes_with_it(found):
    entry = found(
        {f"p/exercises/{FILE}": f"from tools.a import x\n{WORK}", "p/tools/a.py": "x = 1"}
    )
    assert [name for name, _ in entry.files] == [FILE, "tools/a.py"]


def test_the_solutions_of_a_whole_project_are_not_the_students_work(found):
    members = {
        "exercise_runner.py": "1",
        f"tests/solutions/{FILE}": WORK,
        "data/a.py": "class A: ...",
    }
    assert work(found({**members, f"exercises/{FILE}": TEMPLATE})) == TEMPLATE


def test_what_is_too_much_is_left_out_and_the_work_is_not(found, monkeypatch):
    monkeypatch.setattr(submitted_files, "MAX_BYTES", 1000)
    monkeypatch.setattr(submitted_files, "MAX_FILES", 3)
    many = {f"data/{number}.txt": "x" * number for number in range(1, 5)}
    environment = {"env/pyvenv.cfg": "", f"env/lib/{FILE}": OTHER}
    entry = found({FILE: WORK, "a.mp4": "x", "big.bin": "x" * 1001, **many, **environment})
    assert [name for name, _ in entry.files] == ["data/1.txt", "data/2.txt", FILE]


WITHOUT_WORK = {
    "nothing": ({}, False),
    "Word": ({"a.docx": "PK"}, False),
    "code in Word": ({"a.docx": packed({"word/document.xml": f"<w:t>{WORK}</w:t>"})}, True),
    "typed text": ({"a.html": "<p>I was ill.</p>"}, False),
    "code in Markdown": ({"a.md": f"Here:\n```\n{WORK}```"}, True),
    "link": ({"a.txt": "https://git.example.org/a"}, True),
    "empty": ({FILE: "\ufeff\n"}, False),
    "binary": ({FILE: b"PK\3\4\0\0"}, True),
    "UTF-16 without a mark": ({FILE: WORK.encode("utf-16-le")}, True),
    "program in cp1250": ({FILE: "# Ź".encode("cp1250")}, True),
    "text in cp1250": ({"a.txt": "# Ź".encode("cp1250")}, True),
    "other lecture": ({"Exercise 2.py": "class Router(Device): ..."}, True),
    "damaged archive": ({FILE: TEMPLATE, "b.zip": "nothing"}, True),
    "password": ({"b.zip": with_password(packed({FILE: WORK}))}, True),
    "damaged notebook": ({"a.ipynb": "{"}, True),
    "code in HTML": ({"a.html": "<p>class Gossip(Device):</p><p>pass</p>"}, True),
    "five versions": ({f"v{n}.py": f"{WORK}n = {n}" for n in range(5)}, True),
}


@pytest.mark.parametrize(("members", "undecided"), WITHOUT_WORK.values(), ids=WITHOUT_WORK)
def test_without_work_the_cause_is_said(members, undecided, found, snapshot):
    entry = found(members)
    assert entry.problem == snapshot
    assert (entry.files, entry.undecided) == ((), undecided)


@pytest.mark.parametrize("folder", ["", "exercises/"])
@pytest.mark.parametrize("backup", ["exercise2.py.old", "exercise2.py.old2", "exercise2.py~"])
def test_backup_beside_an_untouched_template_is_no_reason_for_a_look(folder, backup, found):
    members = {FILE: TEMPLATE, "exercise2.py": "class Router(Device): ...", backup: WORK}
    entry = found({folder + name: text for name, text in members.items()})
    assert (entry.file, entry.undecided) == (folder + FILE, False)


def test_a_file_that_this_system_cannot_name_is_left_out(tmp_path):
    Entry("a", ((FILE, b"a"), (f"{FILE}/b", b""), ("x" * 300, b""))).write(tmp_path)
    assert [path.name for path in tmp_path.iterdir()] == [FILE]


def test_the_same_files_have_the_same_digest_and_links_are_left_out(found, tmp_path):
    (tmp_path / "anna").mkdir()
    (tmp_path / "anna" / FILE).write_bytes(WORK.encode())
    (tmp_path / "anna" / "link").symlink_to(EXERCISES / FILE)
    digest = read_submission(tmp_path / "anna", FILE).digest
    assert found({f"deep/{FILE}": WORK}).digest == digest != found({FILE: OTHER}).digest
