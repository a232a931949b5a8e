"""The page about properties has them all, as they are."""

import pytest

from emulators.check.factories import GENERAL_PROPERTIES
from emulators.course.catalog import LECTURES
from emulators.course.property_registry import promised, properties_of
from tests.framework.commands import ROOT

TEXT = (ROOT / "docs/properties.md").read_text(encoding="utf-8")


def lectures_promising(name):
    return [
        number
        for number, lecture in LECTURES.items()
        if any(
            promise.partition("=")[0] == name
            for algorithm in ("", *lecture.algorithms)
            for promise in promised(number, algorithm)
        )
    ]


def name_of(name, offer):
    return f"`{name}=N`" if offer.numbered else f"`{name}`"


@pytest.mark.parametrize("name", GENERAL_PROPERTIES)
def test_a_general_property_has_a_line(name):
    lectures = ", ".join(map(str, lectures_promising(name)))
    offer = GENERAL_PROPERTIES[name]
    assert f"| {name_of(name, offer)} | {offer.kind.sentence} | {lectures} |\n" in TEXT


@pytest.mark.parametrize("lecture", LECTURES)
def test_the_properties_of_a_lecture_are_named(lecture):
    rows = [row.strip("| ").split(" | ") for row in TEXT.splitlines() if row.count(" | ") == 1]
    named = {
        name for row in rows if str(lecture) in row[0].split(", ") for name in row[1].split(", ")
    }
    general = {offer.kind for offer in GENERAL_PROPERTIES.values()}
    offers = properties_of(lecture).items()
    assert named >= {name_of(name, offer) for name, offer in offers if offer.kind not in general}
