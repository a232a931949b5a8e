"""Suites of cases: a case is a sentence that must hold for a submission, with its points."""

from __future__ import annotations

import ast
import importlib.util
import inspect
import re
import sys
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from emulators.base.errors import UsageError
from emulators.base.source_locations import display_path
from emulators.base.usage_error import closest_match, warn
from emulators.bootstrap import course_folders
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.course.catalog import current_course
from emulators.course.course_errors import (
    SOLUTION_FOLDERS,
    SOLUTION_IMPORT_MESSAGE,
    describe_course_error,
    format_course_error,
)
from emulators.course.importing import prepare_suite_imports
from emulators.grading.defined_cases import begin_definition, uncollected
from emulators.grading.pytest_marks import mark_that_leaves_out
from emulators.grading.submission import Submission
from emulators.inspection.imported_files import transitive_imports_of

Judge = Callable[[Submission], Any]
Fits = Callable[[Submission], dict[str, int]]
"""A function that tries a class, and returns how well it does as each published algorithm."""
_ATTRIBUTE = "grading_cases"


@dataclass(frozen=True)
class Case:
    """One case of a suite: a sentence about an algorithm, its test function and points.

    `algorithm` is the published name of the class that is judged. `given` marks code that the
    template has complete: it is worth no points, but shall not be broken. `needs` are the names of
    the cases that are tested first. They must pass, except for those that are also in `after`; with
    `anyway`, none has to. `parts` are the methods that it is about, all where it is empty: what is
    still to be done elsewhere does not matter to it. A `hidden` case is not handed out.
    """

    name: str
    sentence: str
    judge: Judge
    algorithm: str
    points: float = 1
    bonus: bool = False
    given: bool = False
    hint: str = ""
    task: str = ""
    needs: tuple[str, ...] = ()
    parts: tuple[str, ...] = ()
    fits: Fits | None = None
    anyway: bool = False
    hidden: bool = False
    after: tuple[str, ...] = ()

    def __str__(self) -> str:
        return self.sentence

    def requires(self, earlier: str) -> bool:
        """Return whether an earlier case must pass before this one has anything to judge."""
        return earlier in self.needs and earlier not in self.after and not self.anyway


HIDDEN_CASES = "HIDDEN_CASES"
"""The constant in the suite of a handout that has the fields of its `HiddenCases`."""


class HiddenCases(NamedTuple):
    """What students are told of the hidden cases of a suite."""

    cases: int = 0
    points: float = 0
    bonus: float = 0

    @classmethod
    def among(cls, cases: Iterable[Case]) -> HiddenCases:
        """Count the hidden ones of some cases."""
        hidden = [case for case in cases if case.hidden]
        points = sum(case.points for case in hidden if not case.bonus)
        return cls(len(hidden), points, sum(case.points for case in hidden if case.bonus))

    def __str__(self) -> str:
        def counted(number: float, what: str) -> str:
            return f"{number:g} {what}{'' if number == 1 else 's'}"

        worth = [counted(self.points, "point")] if self.points or not self.bonus else []
        worth += [counted(self.bonus, "bonus point")] if self.bonus else []
        verb = "is" if self.cases == 1 else "are"
        return f"{counted(self.cases, 'case')} with {' and '.join(worth)} {verb} hidden"


def left_out_of(lecture: int) -> HiddenCases:
    """Return the hidden cases that were taken out of the suite of a lecture for a handout."""
    course = current_course()
    try:
        source = course.suite_path(lecture).read_text("utf-8") if lecture in course else ""
        line = re.search(rf"^{HIDDEN_CASES} = (\{{.*\}})$", source, re.MULTILINE)
        return HiddenCases(**ast.literal_eval(line[1])) if line else HiddenCases()
    except (OSError, SyntaxError, TypeError, ValueError):  # a constant of the suite's author
        return HiddenCases()


def case(
    of: str | Sequence[str],
    *,
    points: float = 1,
    bonus: bool = False,
    given: bool = False,
    hint: str = "",
    task: str = "",
    needs: Iterable[Judge] = (),
    parts: Sequence[str] = (),
    fits: Fits | None = None,
    anyway: bool = False,
    hidden: bool = False,
    after: Iterable[Judge] = (),
) -> Callable[[Judge], Judge]:
    """Decorate a test function to make it a test case of the suite.

    The function receives a `Submission`. Its docstring is the sentence that the student reads, so
    state what must hold rather than what is tested. The function must be at the top level of the
    file, and have a unique name that starts with `test_`.

    - `of`: the name of the class to check, as the lecture publishes it. A tuple of names creates
      one case for each, and `{algorithm}` in the docstring stands for the name.
    - `points`: what each case is worth.
    - `bonus`: the points are extra credit, on top of the full grade.
    - `given`: the template provides the complete class. The class earns no points, but the student
      must not break it. It is tested only briefly unless the student has changed it.
    - `hint`: what to look at, without giving away the solution. It is shown if a part is not
      implemented yet, if there is no run that demonstrates the failure, or if the program fails on
      the `network` of this case and passes without it.
    - `task`: the number of the task in the lecture's text, such as `"2"` or `"2b"`. `"2.1"` is a
      step of task 2.
    - `after`: test functions earlier in the file that this case builds on. If one of them fails,
      this case still runs and can earn its points. If it fails too, the report counts it as a
      consequence, so that a student sees one cause rather than twenty failures. If such a function
      checks the same algorithm, only its case for that algorithm matters.
    - `needs`: like `after`, but this case does not run unless those pass, or break only a rule. Use
      it where the case has nothing to check without them, or where a program that skips the
      algorithm would pass it.
    - `parts`: the methods of the template that the case is about, as in `("merge_tables",)`.
      Unfinished parts elsewhere then do not affect the points for this case. Neither does an
      exception, as long as the run satisfies the case, unless it is raised in a method that is
      listed with its class, as in `"Router.merge_tables"`.
    - `fits`: a function that finds a substitute when a published class is missing. Set it on one
      case of the suite. It runs each class in the file and rates how well that class fits, as in
      `{"Election": 2}`. The class with the best rating above 0 is graded instead.
    - `anyway`: everything in `needs` is treated as if it were in `after`.
    - `hidden`: the case counts when you grade, but is left out of handouts and websites. Only other
      hidden cases can list it in `needs` or `after`.

    To skip a case, add `@pytest.mark.skip`, or `skipif` or `xfail` with a true condition. The case
    is then worth no points and is not run, and cases that need it run without it. Inside a case, a
    failed `assert` or a call to `pytest.skip` or `pytest.fail` is a *suite error*. So is any other
    exception, unless the submission caused it: if the reference solution passes the case, the
    outcome is *not tested*.
    """
    names = (of,) if isinstance(of, str) else tuple(of)
    preceding = tuple(after)
    needed = (*needs, *preceding)
    note = begin_definition()

    def mark(judge: Judge) -> Judge:
        sentence = inspect.getdoc(judge)
        if not sentence:
            raise TypeError(f"{judge.__name__} has no docstring: write the sentence that it checks")
        for need in () if hidden else needed:
            if any(known.hidden for known in cases_of(need)):
                raise TypeError(
                    f"{judge.__name__} needs the hidden case {need.__name__}, which students do "
                    "not get: hide both, or take it out of needs"
                )
        made = [
            Case(
                name=_name(judge, name, len(names)),
                sentence=sentence.partition("\n\n")[0].replace("{algorithm}", name),
                judge=judge,
                algorithm=name,
                points=0 if given else points,
                bonus=bonus,
                given=given,
                hint=hint,
                task=task,
                needs=_case_names(needed, name),
                parts=tuple(parts),
                fits=fits,
                anyway=anyway,
                hidden=hidden,
                after=_case_names(preceding, name),
            )
            for name in names
        ]
        setattr(judge, _ATTRIBUTE, made)
        note(judge.__name__, made)
        return judge

    return mark


def _name(judge: Judge, algorithm: str, siblings: int) -> str:
    name = judge.__name__.removeprefix("test_")
    return f"{name}[{algorithm}]" if siblings > 1 else name


def _case_names(functions: Iterable[Judge], algorithm: str) -> tuple[str, ...]:
    return tuple(case.name for function in functions for case in _needed(function, algorithm))


def _needed(judge: Judge, algorithm: str) -> list[Case]:
    """Return the cases that must pass before a case is tested."""
    made = cases_of(judge)
    if not made:
        raise TypeError(f"needs: {judge.__name__} is not a case")
    return [one for one in made if one.algorithm == algorithm] or made


def cases_of(judge: object) -> list[Case]:
    """Return the cases made from a test function, or an empty list."""
    return list(getattr(judge, _ATTRIBUTE, ()))


def cases_in(suite: ModuleType) -> list[Case]:
    """Return the cases of a suite in the order of its file, but for those that a mark leaves out.

    A case that needs such a one needs in its place what that needs.
    """
    cases: list[Case] = []
    left_out: dict[str, Case] = {}
    for function in _functions_in(suite):
        is_left_out = bool(mark_that_leaves_out(function, suite))
        for made in cases_of(function):
            if is_left_out:
                left_out[made.name] = _bypassing(left_out, made)
            else:
                cases.append(_bypassing(left_out, made))
    return cases


def _bypassing(left_out: dict[str, Case], case: Case) -> Case:
    """Return a case that builds on what the left-out cases built on, in place of them."""
    if left_out.keys().isdisjoint(case.needs):
        return case
    needs: list[str] = []
    required: set[str] = set()
    for name in case.needs:
        if skipped := left_out.get(name):
            needs += skipped.needs
            if case.requires(name):
                required.update(filter(skipped.requires, skipped.needs))
        else:
            needs.append(name)
            if case.requires(name):
                required.add(name)
    after = tuple(name for name in needs if name not in required)
    return replace(case, needs=tuple(needs), after=after)


def _functions_in(suite: ModuleType) -> list[Any]:
    """Return the test functions of a suite that are cases, each once."""
    tests = (value for name, value in vars(suite).items() if name.startswith("test_"))
    return [*{id(value): value for value in tests if cases_of(value)}.values()]


SUITES = Path(PROVIDED_COURSE_DIR, "tests", "lectures")
"""The folder of the suites that come with the framework."""
_FILE = re.compile(r"test_lecture(\d+)\.py")


def lectures(folder: Path | None = None) -> list[int]:
    """Return the numbers of the lectures that have a suite, in the course or in a folder."""
    if folder is None:
        course = current_course()
        return [number for number in course if course.suite_path(number).is_file()]
    numbers = map(lecture_of, folder.glob("test_lecture*.py"))
    return sorted(number for number in numbers if number is not None)


def known_suites(folder: Path | None = None) -> str:
    """Return in words which lectures have a suite. Raises `UsageError` if none has."""
    numbers = lectures(folder)
    if not numbers:
        lost = f"copy the folder {folder or SUITES} from the project again"
        own = "a suite is a file tests/lectures/test_lectureN.py"
        raise UsageError(f"there are no tests: {own if lectures(folder or SUITES) else lost}")
    return ", ".join(map(str, numbers))


def suite(lecture: int, folder: Path | None = None, *, warns: bool = False) -> list[Case]:
    """Return the cases of a lecture, from the suite of the course or from one in a folder.

    If it `warns`, it names the cases that a mark of pytest leaves out.
    Raises `UsageError` where there is no suite, and for a mistake that keeps it from loading.
    """
    course = current_course()
    path = folder / f"test_lecture{lecture}.py" if folder else course.suite_path(lecture)
    if not path.is_file():
        known = known_suites(folder)
        raise UsageError(f"there is no suite for lecture {lecture}; there are suites for {known}")
    if folder is None:
        course.lecture(lecture)  # the suite may import from the folder of its declaration
    module = load_suite(path)
    cases = cases_in(module)
    for function in _functions_in(module) if warns else ():
        if mark := mark_that_leaves_out(function, module):
            warn(f"{function.__name__} is not graded and has no points, because of {mark}")
    if not cases and (hidden := left_out_of(lecture)).cases:
        raise UsageError(f"only your instructor can grade lecture {lecture}: {hidden}")
    if not cases:
        what = "it has no cases: a case is a function test_… with @case above it, and not skipped"
        raise UsageError(format_course_error("suite", str(path), 1, what))
    return cases


def load_suite(path: Path, source: str | bytes | None = None) -> ModuleType:
    """Run the file of a suite, or another `source` in its place. Raises `UsageError`."""
    try:
        module = _executed(path, source)
    except KeyboardInterrupt:
        raise
    except BaseException as error:  # as of sys.exit and pytest.skip
        if not (mistake := describe_course_error(error)):
            raise
        raise UsageError(mistake) from None
    collected = [made for function in _functions_in(module) for made in cases_of(function)]
    text = path.read_bytes() if source is None else source
    for line, what in sorted(uncollected(module, text, collected, case)):
        raise UsageError(format_course_error("suite", str(path), line, what))
    return module


def _executed(path: Path, source: str | bytes | None) -> ModuleType:
    prepare_suite_imports(str(path))
    name = f"tests.lectures.{path.stem}"
    spec = importlib.util.spec_from_file_location(name, path)
    assert spec is not None
    assert spec.loader is not None
    module = importlib.util.module_from_spec(spec)
    before = sys.modules.get(name)
    sys.modules[name] = module  # dataclasses look there
    try:
        if source is None:
            spec.loader.exec_module(module)
        else:
            exec(compile(source, path, "exec", dont_inherit=True), vars(module))
    finally:
        if before is not None:
            sys.modules[name] = before
    return module


def files_beside_suites() -> list[Path]:
    """Return the files in the course's folders of suites, at any depth, that are no suites."""
    folders = [Path(home, course_folders.SUITES_FOLDER) for home in current_course().roots]
    return [
        file
        for folder in folders
        for file in sorted(folder.rglob("*"))
        if not any(part.startswith((".", "__pycache__")) for part in file.relative_to(folder).parts)
        and file.is_file()
        and lecture_of(file) is None
    ]


def check_imports(lecture: int) -> None:
    """Raise `UsageError` if a suite imports a solution, which a submission could then use."""
    course = current_course()
    path, homes = course.suite_path(lecture), [Path(home) for home in course.roots]
    beside = [
        file for known in course.valid_lectures() for file in course.spoiler_paths(known.number)
    ]
    for imported in transitive_imports_of(f"tests/lectures/{path.name}", path, homes):
        is_beside = any(map(imported.file.is_relative_to, beside))
        if (
            imported.name.startswith(SOLUTION_FOLDERS) or is_beside
        ) and not imported.is_parent_package:
            where = display_path(str(path))
            raise UsageError(
                f"your suite, {where}, imports {imported.name}: {SOLUTION_IMPORT_MESSAGE}"
            )


def lecture_of(path: Path) -> int | None:
    """Return the number of the lecture that a suite's file is for, or None."""
    match = _FILE.fullmatch(path.name)
    return int(match[1]) if match else None


def names_for(asked: str, cases: list[Case], file_has: list[str]) -> dict[str, str]:
    """Parse ``--algorithm``, which is ``NAME`` or ``PUBLISHED=NAME``, to a name for each algorithm.

    A published name means itself. Any other stands for the only algorithm of the suite, or for the
    one whose name is part of it: MyLargest for Largest. Raises `UsageError` where that is
    not clear.
    """
    published = list(dict.fromkeys(case.algorithm for case in cases))
    name, equals, own = asked.partition("=")
    if equals:
        if name not in published:
            raise UsageError(_unknown(name, published))
        return {name: own}
    if asked in published:
        return {asked: asked}
    alike = [one for one in published if one.lower() in asked.lower()]
    if len(published) == 1 or alike:
        return {max(alike or published, key=len): asked}
    if asked not in file_has:
        raise UsageError(_unknown(asked, [*published, *file_has]))
    raise UsageError(
        f"--algorithm {asked}: which class does it replace? Write, for example, --algorithm "
        f"{published[0]}={asked}; choose from {', '.join(published)}"
    )


def _unknown(name: str, known: list[str]) -> str:
    hint = closest_match(name, known)
    return (
        f"the suite does not test an algorithm {name!r}"
        + (f"; did you mean {hint}?" if hint else "")
        + f"; choose from {', '.join(dict.fromkeys(known))}"
    )
