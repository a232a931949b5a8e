"""Copies are found whatever their names, comments and order, and nothing else is."""

import warnings

import pytest

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.teaching.grading.reports.equal_files import EqualFiles

TEMPLATE = BUILTIN_COURSE.template_path(1).read_text("utf-8")
FIELDS = """
@dataclass
class Tally:
    heard: int
    told: int
"""
RUN = """
    def run(self):
        self.tally, self.left, self.right = Tally(heard=0, told=0), self.index - 1, self.index + 1
        while len(self._secrets) < self.number_of_devices:
            for message in self.medium.receive_all():
                self._secrets |= message.secrets
                self.tally.heard += 1
            self.send(self.right % self.number_of_devices)
"""
SEND = """
    def send(self, other):
        if other != self.index and self.left < 7:
            self.medium.send(GossipMessage(self.index, other, set(self._secrets)))
"""
WORK = f"{TEMPLATE}{FIELDS}class Mine(Gossip):{RUN}{SEND}"


def changed(text, **names):
    for old, new in names.items():
        assert old in text
        text = text.replace(old, new)
    return text


def listed(*programs, teams=("", "", "")):
    files = EqualFiles(1)
    for number, program in enumerate(programs):
        files.add(number, program.encode(), teams[number])
    return files.list_groups()


COPIES = {
    "variables and attributes": changed(WORK, other="o", right="after", heard="got", _secrets="k"),
    "classes": changed(WORK, Mine="Ours", Tally="Count", GossipMessage="Letter"),
    "a method named like one of the medium": WORK.replace("f.send", "f.go").replace(
        "f send", "f go"
    ),
    "the order": f"{TEMPLATE}class Mine(Gossip):{SEND}{RUN}{FIELDS}",
    "comments, hints, prints": WORK.replace(
        "other):", "other: int):\n        'Hi'; print(1) # mine"
    ),
    "less of the template": WORK.replace(TEMPLATE[TEMPLATE.index("    def print_result") :], ""),
}


@pytest.mark.parametrize("copy", COPIES.values(), ids=COPIES)
def test_a_copy_is_listed(copy):
    assert copy != WORK
    assert listed(WORK, copy) == [[0, 1]]


@pytest.mark.parametrize(
    ("old", "new"),
    [("self.left <", "self.right <"), ("< 7", "< 8"), ("!=", "=="), ("receive_all", "receive")],
)
def test_a_program_that_does_something_else_is_not(old, new):
    assert listed(WORK, WORK.replace(old, new)) == []


def test_a_template_that_was_hardly_touched_is_not():
    touched = changed(TEMPLATE, right="neighbor", todo="print") + "\nROUNDS = [1, 2, 3][0]\n"
    assert listed(TEMPLATE, TEMPLATE) == listed(touched, touched) == listed("", "") == []


@pytest.mark.slow
def test_members_of_one_group_are_listed_only_with_somebody_else():
    assert listed(WORK, WORK, teams=("red", "red")) == []
    assert listed(WORK, WORK, WORK, teams=("red", "red", "blue")) == [[0, 1, 2]]


@pytest.mark.parametrize(
    "program",
    [b"def (", b"\0", b"x = " + b"-" * 9_000 + b"1", b"x = a" + b".b" * 3_000, b"x = 1\n" * 50_000],
    ids=["syntax", "binary", "nested", "chained", "huge"],
)
def test_what_cannot_be_compared_is_counted(program):
    files = EqualFiles(1)
    files.add("ida", program)
    assert (files.skipped_count, files.list_groups()) == (1, [])


def test_python_does_not_warn_of_a_students_file():
    with warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always")
        listed("x = '\\d'; y = 1if x else 2")
    assert warned == []
