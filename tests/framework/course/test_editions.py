"""A file is compared with the edition of the template that it is based on."""

import pytest

from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.templates.detection import count_added_statements, detect_template
from emulators.course.templates.editions import (
    closest_edition,
    decode_editions,
    provided_template_path,
    template_editions,
)
from emulators.inspection.source import parse_source

OLD = b"import random\n\ndef draw():\n    return random.random()\n\ndef run():\n    todo()\n"
NEW = b"from lectures.given import draw\n\ndef run():\n    todo()\n"
RELEASED = [
    pytest.param(number, text, id=f"{number}-{age}")
    for number in BUILTIN_COURSE
    for age, text in enumerate(template_editions(BUILTIN_COURSE, number)[1:])
]


def closest(source):
    return closest_edition("exercise42.py", source, NEW, (OLD,))


@pytest.mark.parametrize("edition", [OLD, NEW])
def test_work_is_based_on_the_edition_that_it_began_with(edition):
    assert closest(edition.replace(b"todo()", b"print(draw())")) == edition


def test_indentation_and_line_endings_do_not_matter():
    assert closest(OLD.replace(b"    ", b"\t").replace(b"\n", b"\r\n")) == OLD


def test_a_file_without_the_lines_that_were_only_added_is_based_on_the_earlier_edition():
    extended = OLD + b"def helper(): ...\n"
    assert closest_edition("exercise42.py", OLD + b"x = 1\n", extended, (OLD,)) == OLD
    assert closest_edition("exercise42.py", extended + b"x = 1\n", extended, (OLD,)) == extended


def test_a_file_that_resembles_no_edition_is_based_on_the_current_one():
    assert closest(b"x = 1\n") == NEW


def test_a_file_that_imports_its_template_is_based_on_the_current_one():
    assert closest(b"import random\nfrom exercises.exercise42 import draw\n") == NEW


def test_importing_a_namesake_of_the_template_says_nothing():
    assert closest(b"import random\nfrom my_team import exercise42\n") == OLD


def test_a_damaged_record_has_no_editions():
    assert decode_editions(b'{"format": 1, "files": [') == ()


@pytest.mark.sampled(every=18)
@pytest.mark.parametrize(("lecture", "text"), RELEASED)
def test_a_released_template_is_recognized_and_holds_no_work(lecture, text, tmp_path):
    file = tmp_path / BUILTIN_COURSE.template_path(lecture).name
    file.write_bytes(text + b"# begun\n")
    assert provided_template_path(lecture, file).read_bytes() == text
    assert detect_template(lecture, file) == "ours"
    assert count_added_statements(lecture, parse_source(text)) == 0
