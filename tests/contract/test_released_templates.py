"""Today's exercise files still offer all that the released ones did."""

import ast

import pytest

from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.roles import algorithms_and_parts, default_algorithm
from emulators.course.templates.unedited import released_editions
from emulators.course.update.merge import Unmergeable, three_way_merge
from emulators.inspection.file_parts import split_into_parts
from emulators.stand_ins.loader import Loader
from tests.contract.published import published
from tests.exercise_runs import EXERCISES
from tests.untouched import find_changed_exercises

EDITIONS = {
    file.name: editions
    for file in sorted(EXERCISES.glob("*.py"))
    if (editions := released_editions(file.name, BUILTIN_COURSE.roots))
    and file.name not in find_changed_exercises()
}
LECTURES = [lecture for lecture in BUILTIN_COURSE.values() if f"{lecture.file}.py" in EDITIONS]


def offered_parts(text):
    """Yield the names and class members that a template defines, or imports from the course."""
    parts = split_into_parts(text, template_name="")
    for part in parts.bindings:
        for statement in parts.definitions(part):
            is_import = isinstance(statement, (ast.Import, ast.ImportFrom))
            module = getattr(statement, "module", None) or ""
            if part != "__all__" and (
                not is_import or module.startswith(("lectures", "exercises"))
            ):
                yield part


def has_part(module, part):
    owner, _, member = part.partition(".")
    if not hasattr(module, owner):
        return False
    is_private = member.startswith("__") and not member.endswith("__")  # mangled by Python
    return not member or is_private or member in dir(getattr(module, owner))


@pytest.mark.sampled(every=3)
@pytest.mark.parametrize("name", EDITIONS)
def test_every_name_of_a_released_template_can_be_imported(name):
    module = Loader().load(name.removesuffix(".py"))
    offered = {part for text in EDITIONS[name] for part in offered_parts(text)}
    with published(f"the names in exercises/{name}"):
        assert sorted(part for part in offered if not has_part(module, part)) == []


@pytest.mark.sampled(every=4)
@pytest.mark.parametrize("lecture", LECTURES, ids=lambda lecture: lecture.file)
def test_a_clean_merge_keeps_the_imports_that_appended_work_may_use(lecture):
    """The first update is run by the student's own, earlier release, which does not check names."""
    name = f"{lecture.file}.py"
    released = EDITIONS[name][0]
    bindings = split_into_parts(released, template_name="").bindings
    imported = [part for part in bindings if bindings[part][0].is_import]
    own = released + f"\n\nUSED = [{', '.join(imported)}]\n".encode()
    problem = ""
    try:
        three_way_merge(name, released, own, (EXERCISES / name).read_bytes())
    except Unmergeable as reason:  # A conflict is harmless, because it leaves the file as it is.
        problem = str(reason)
    assert "without defining it" not in problem


@pytest.mark.parametrize("lecture", LECTURES, ids=lambda lecture: lecture.file)
def test_a_template_has_the_algorithms_and_the_default_of_the_last_release(lecture, tmp_path):
    name = f"{lecture.file}.py"
    (tmp_path / name).write_bytes(EDITIONS[name][0])
    released, _ = algorithms_and_parts(lecture, tmp_path / name)
    current, _ = algorithms_and_parts(lecture, EXERCISES / name)
    with published(f"the algorithms of exercises/{name}"):
        assert sorted(current) == sorted(released)
        assert default_algorithm(lecture, current) == default_algorithm(lecture, released)
