"""Which template a file rests on is decided from the whole file, is said, and can be overruled."""

import csv
import json
import re
import shutil
from pathlib import Path

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.templates.detection import detect_template, has_original_template
from emulators.teaching.grading.mutants import SOLUTIONS
from tests.exercises.pasted_solutions import pasted
from tests.framework.command_line import command, refusal
from tests.framework.teaching.grading.respelling import respelled

ORIGINALS = Path(__file__).parent / "originals"
WITH_ORIGINAL = [number for number in BUILTIN_COURSE if has_original_template(number)]
PLAIN_GOSSIP = """
from emulators.api.students import Device, Medium, MessageStub
class GossipMessage(MessageStub):
    def __init__(self, sender, destination, secrets):
        super().__init__(sender, destination)
        self.secrets = secrets
    def __str__(self):
        return f"{self.source} {self.secrets}"
class Gossip(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._secrets = {index}
    def run(self):
        for other in self.medium.ids:
            self.medium.send(GossipMessage(self.index, other, self._secrets))
        while len(self._secrets) < self.number_of_devices:
            self._secrets |= self.medium.wait_for_message().secrets
    def print_result(self):
        print(f"{self._secrets}")
"""


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("lecture", WITH_ORIGINAL)
def test_our_template_and_our_solution_are_ours(lecture):
    files = BUILTIN_COURSE.template_path(lecture), SOLUTIONS / f"exercise{lecture}.py"
    assert [detect_template(lecture, file) for file in files] == ["ours", "ours"]


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("lecture", sorted({*WITH_ORIGINAL} - {5}))  # that one is from scratch
def test_a_file_on_the_original_template_is_known(lecture):
    assert detect_template(lecture, ORIGINALS / f"exercise{lecture}.py") == "original"


def with_current_imports(file, folder):
    text = re.sub(r"emulators\.[A-Z]\w+", "emulators.api.students", file.read_text("utf-8"))
    (folder / file.name).write_text(text, "utf-8")
    return folder / file.name


@pytest.mark.parametrize("lecture", WITH_ORIGINAL)
def test_a_solution_in_another_style_is_ours(lecture):
    file = ORIGINALS.with_name("other_styles") / f"exercise{lecture}.py"
    assert detect_template(lecture, file) == "ours"


# The original templates of lectures 1 and 7 have too little code that ours lack.
@pytest.mark.sampled(every=2)
@pytest.mark.parametrize("lecture", sorted({*WITH_ORIGINAL} - {1, 5, 7}))
def test_a_file_on_the_original_template_may_switch_to_our_imports(lecture, tmp_path):
    file = with_current_imports(ORIGINALS / f"exercise{lecture}.py", tmp_path)
    assert detect_template(lecture, file) == "original"


@pytest.mark.parametrize("line", ["", "from emulators.Medium import Medium"])
def test_a_gossip_with_a_plain_message_class_is_ours(line, tmp_path):
    (tmp_path / "exercise1.py").write_text(line + PLAIN_GOSSIP, "utf-8")
    assert detect_template(1, tmp_path / "exercise1.py") == "ours"


def test_a_file_that_imports_provided_code_is_ours(tmp_path):
    text = (ORIGINALS.with_name("other_styles") / "exercise12.py").read_text("utf-8")
    (tmp_path / "exercise12.py").write_text(f"{text}from emulators.Device import Device\n", "utf-8")
    assert detect_template(12, tmp_path / "exercise12.py") == "ours"


@pytest.mark.parametrize("module", ["emulators.api.students", "lectures.lecture11_chord.given"])
def test_an_added_import_moves_no_file_to_our_template(module, tmp_path):
    file = tmp_path / "exercise7.py"
    file.write_bytes((ORIGINALS / file.name).read_bytes() + f"import {module}\n".encode())
    assert detect_template(7, file) == "original"


@pytest.mark.slow
@pytest.mark.parametrize("lecture", WITH_ORIGINAL)
def test_no_spelling_moves_a_file_to_the_other_template(lecture, tmp_path):
    file = tmp_path / "file.py"
    original = ORIGINALS / f"exercise{lecture}.py"
    texts = {
        "ours": pasted(f"exercise{lecture}"),
        detect_template(lecture, original): original.read_text("utf-8"),
    }
    for template, text in texts.items():
        file.write_text(respelled(text, lecture, seed=1), "utf-8")
        assert detect_template(lecture, file) == template


def grade(*options):
    return command("grade", "--lecture", 7, "--seeds", 1, *options)


@pytest.mark.slow
def test_the_report_says_which_template_it_is(tmp_path):
    out = grade("--exercises", ORIGINALS, "--record", tmp_path).out
    assert "based on the original course's template" in out
    assert "--template ours" in out


@pytest.mark.slow
def test_an_option_overrules_the_template(tmp_path):
    out = grade("--exercises", ORIGINALS, "--record", tmp_path, "--template", "ours", "--json").out
    assert json.loads(out)["template"] == "ours"


def test_a_lecture_without_an_original_refuses_that_template():
    assert "only one template" in refusal("grade", "--lecture", 13, "--template", "original")


@pytest.mark.very_slow
def test_the_option_counts_for_a_class_and_its_stored_results(tmp_path, snapshot):
    (tmp_path / "class" / "anna").mkdir(parents=True)
    shutil.copy(ORIGINALS / "exercise7.py", tmp_path / "class" / "anna")
    options = ("--submissions", tmp_path / "class", "--gradebook", tmp_path / "grades.csv")
    for template in ("original", "ours"):
        grade(*options, "--template", template)
        stored = json.loads((tmp_path / "grades.results/anna.json").read_bytes())
        assert stored["template"] == template
        (row,) = csv.DictReader((tmp_path / "grades.csv").read_text("utf-8-sig").splitlines())
        assert row["note"] == snapshot(name=template)


def test_a_short_file_of_the_original_course_is_known():
    file = Path(__file__).parent / "other_styles" / "leaving" / "exercise11.py"
    assert detect_template(11, file) == "original"
