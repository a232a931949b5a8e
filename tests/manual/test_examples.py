"""Whoever follows a page gets what it shows. Students' pages are followed in a handout."""

import json
import re
import shlex
import shutil
import socket
import zipfile
from contextlib import ExitStack
from dataclasses import dataclass

import pytest
import yaml

from docs.tools.command_page import capture_parser
from emulators.api import scripts, students
from emulators.execution.course.manual import files_for_students
from tests.framework.command_line import ROOT
from tests.manual.pages import LECTURE_PAGES, PAGES, blocks_of, is_part_of
from tests.manual.reader import Reader

OWN_TESTS = ("README.md", "docs/how-to/autograders.md", "docs/how-to/grade-a-class.md")
WITH_BLOCKS = [
    page
    for page in PAGES
    if blocks_of(page) and page not in (*LECTURE_PAGES, *OWN_TESTS) and "/api/" not in page
]
FOR_STUDENTS = [page for page in WITH_BLOCKS if page in files_for_students(ROOT)]
FOR_INSTRUCTORS = [page for page in WITH_BLOCKS if page not in FOR_STUDENTS]
SOLUTION = ROOT / "tests/solutions/exercise1.py"


@pytest.mark.very_slow
def test_the_readme_shows_the_real_report(instructor):
    instructor.follow("README.md")


@pytest.mark.very_slow
@pytest.mark.parametrize("page", FOR_STUDENTS)
def test_a_page_for_students_works_in_a_handout(page, student):
    student.follow(page)


@pytest.mark.very_slow
@pytest.mark.parametrize("page", FOR_INSTRUCTORS)
def test_a_page_for_instructors_works_in_the_project(page, instructor):
    instructor.follow(page)


@pytest.mark.slow
@pytest.mark.parametrize(
    "block",
    [block for page in PAGES if "/api/" in page for block in blocks_of(page, "py")],
    ids=lambda block: block.place,
)
def test_an_example_in_a_docstring_runs(block):
    names = {name: getattr(api, name) for api in (students, scripts) for name in api.__all__}
    names |= {"dataclass": dataclass, "__name__": __name__}
    names |= dict.fromkeys(("Server", "Client"), students.Device)

    class Voter(students.WorkerDevice):
        """Gives a loop the attributes that it uses."""

        leader = None

        def ask_the_others(self):
            pass

        def handle(self, message):
            self.leader = message.source

        def run(self):
            self.medium.send(students.MessageStub(self.index, self.index))
            self.ask_to_work()
            exec(block.text, {**names, "self": self})

    emulator = scripts.SyncEmulator(1, Voter, quiet=True)
    emulator.run()
    assert emulator.all_terminated, emulator.failures


@pytest.mark.slow
def test_a_page_that_shows_other_output_fails(instructor, monkeypatch):
    text = "```python\nprint(1)\n```\n\n```text\n2\n```\n"
    monkeypatch.setattr("tests.manual.pages.text_of", lambda page: text)
    with pytest.raises(AssertionError, match=r"wrong\.md:5"):
        instructor.follow("wrong.md")


def test_lines_are_found_in_an_output_only_in_their_order():
    assert is_part_of("a\n…\nb …", "x\na\ny\nb c")
    assert not is_part_of("b\na", "a\nb")
    assert not is_part_of("a\na", "a")


# -- blocks that need more than a folder


def needing(page, need):
    blocks = (block for block in blocks_of(page, "console") if block.options.get("needs") == need)
    return [words for block in blocks for words in block.commands()]


@pytest.mark.parametrize(
    ("page", "need"),
    [("docs/how-to/real-networks.md", "cluster"), ("docs/how-to/hand-out.md", "node")],
)
def test_the_commands_for_a_cluster_and_a_website_are_valid(page, need):
    commands = [words[2:] for words in needing(page, need) if words[1] == "exercise_runner.py"]
    assert commands
    for name, *arguments in commands:
        assert capture_parser(name).read(arguments).typed


@pytest.mark.slow
def test_a_student_updates_from_a_newer_handout(student, handout):
    shutil.copytree(handout, student.folder.parent / "week5")
    (student.folder / "exercises/exercise1.py").unlink()
    student.follow("docs/how-to/update.md", provided="handout")
    assert (student.folder / "exercises/exercise1.py").exists()


@pytest.mark.very_slow
def test_a_download_is_graded_with_the_decisions_of_the_page(instructor):
    with zipfile.ZipFile(instructor.folder / "download.zip", "w") as download:
        download.writestr("Nia Ulm_748_assignsubmission_file/exercise1.py", "")
        download.write(SOLUTION, "Sam Young_752_assignsubmission_file/exercise1_final.py")
    header = "Identifier,Full name,Grade,Maximum Grade,Feedback comments"
    rows = ("Participant 748,Nia Ulm,,10,", "Participant 752,Sam Young,,10,")
    partner = "Participant 753,Uma Voss,,10,"
    instructor.write("worksheet.csv", "\n".join([header, *rows, partner, ""]))
    instructor.follow("docs/how-to/grade-a-class.md")  # saves the decisions
    instructor.follow("docs/how-to/grade-a-class.md", provided="download")
    assert "Nia Ulm,9" in instructor.read("worksheet-filled.csv")
    assert re.findall(r"(?:Young|Voss),(\d+)", instructor.read("worksheet-filled.csv")) == [
        "9",
        "9",
    ]
    assert (instructor.folder / "feedback.zip").exists()


@pytest.mark.very_slow
def test_three_devices_run_with_keys_and_their_recordings_are_joined(student):
    page = "docs/how-to/real-networks.md"
    with ExitStack() as stack:
        sockets = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(3)]
        addresses = [f"127.0.0.1:{server.getsockname()[1]}" for server in sockets]
    hosts = blocks_of(page, "toml")[0].text
    for index, address in enumerate(addresses):
        hosts = hosts.replace(f"192.168.0.1{index}:5550", address)
    student.write("hosts.toml", hosts)
    student.type(["python3", "exercise_runner.py", "keys", "keys", "--devices", "3"])
    (_, *start), join = needing(page, "machines")
    own = ([*start[:-3], str(index), "--record", f"part-{index}"] for index in range(3))
    devices = [student.start(arguments) for arguments in own]
    assert "got 2 of 2 pongs" in "".join(device.communicate(timeout=120)[0] for device in devices)
    student.type(join)
    assert "2 of 2" in student.type(["python3", "exercise_runner.py", "--replay", "run.jsonl"])


@pytest.mark.very_slow
def test_the_autograders_award_the_points_of_a_solution(instructor, tmp_path):
    instructor.follow("docs/how-to/autograders.md")
    repository = Reader(tmp_path / "submission")
    repository.write("exercise1.py", SOLUTION.read_text("utf-8"))
    repository.type(["python3", "../assignment/autograder.py"])
    assert json.loads(repository.read("result.json"))["score"] > 0
    gradescope = Reader(tmp_path / "gradescope")
    *_, line = gradescope.read("run_autograder").replace("\\\n", "").splitlines()
    (tmp_path / "results").mkdir()
    gradescope.type(shlex.split(line.replace("/autograder", "..")))
    assert all(
        case["score"] for case in json.loads(gradescope.read("../results/results.json"))["tests"]
    )


@pytest.mark.slow
def test_the_workflow_fails_for_unfinished_work(student):
    (workflow,) = blocks_of("docs/how-to/check-your-work.md", "yaml")
    last_step = yaml.safe_load(workflow.text)["jobs"]["grade"]["steps"][-1]
    assert "not implemented yet" in student.type(last_step["run"].split(), status=1)


@pytest.mark.slow
def test_the_launch_configuration_runs_a_program(student):
    (block,) = blocks_of("docs/how-to/debug.md", "json")
    (launch,) = json.loads(block.text)["configurations"]
    program = launch["program"].replace("${workspaceFolder}", ".")
    assert "knows 2 of 3 secrets" in student.type(["python3", program, *launch["args"]])
