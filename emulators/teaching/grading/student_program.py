"""`StudentProgram`: a student's exercise file, and which of its classes is graded as what.

Everything here is answered from the source text, without running it. `Submission` adds the runs.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Self

from emulators.engine.events.event_text import shorten
from emulators.engine.inspection.class_source import defines_class
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.execution.course.catalog import current_course, default_exercises_folder
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.execution.course.templates.borrowed import find_borrowed_class
from emulators.execution.course.templates.choice import choose_template
from emulators.execution.course.templates.stubs import may_be_abandoned
from emulators.execution.course.templates.unchanged import (
    find_duplicated_class,
    is_unchanged_class,
)
from emulators.execution.runs.config import RunConfig, exercise_file
from emulators.execution.runs.run import validate_config
from emulators.support.base.errors import UsageError
from emulators.teaching.grading.execution.unfinished_parts import (
    build_missing_class_error,
    find_template,
)
from emulators.teaching.grading.outcome import CouldNotRun, NotYetImplemented


@dataclass(frozen=True)
class StudentProgram:
    """One student's exercise file for a lecture.

    A lecture publishes a class name for each algorithm. If the student has used another name, the
    user can say so in `names`, or the grader finds a class that stands in for the missing one.
    """

    lecture: int
    folder: Path = field(default_factory=default_exercises_folder)
    """The folder with the student's exercise files, or the file itself."""
    names: tuple[tuple[str, str], ...] = ()
    """Pairs of a published name and the student's name for that class, as the user gave them."""
    stand_ins: tuple[tuple[str, str], ...] = ()
    """Pairs of a published name and the class that the grader has chosen in its place."""
    ungraded_classes: tuple[str, ...] = ()
    """The student's classes that stand for nothing, although a published one is still missing."""
    rests_on: str = field(default="", kw_only=True)
    """The template of the file, `"ours"` or `"original"`. Default: declared or else detected."""

    # -- the file and its template

    @property
    def file(self) -> Path:
        """The path of the exercise file. Raises `CouldNotRun` if there is none."""
        try:
            return exercise_file(RunConfig(self.lecture, "", exercises=self.folder))
        except UsageError as error:
            raise CouldNotRun(str(error)) from None

    @property
    def template(self) -> Path:
        """The path of the template from which the file was made."""
        return find_template(self.lecture, self.file)

    @property
    def template_name(self) -> str:
        """Which course's template the file is based on: ``ours`` or ``original``."""
        return choose_template(self.lecture, self.file, self.rests_on)

    @property
    def is_original(self) -> bool:
        """Whether the file is based on the template of the original course."""
        return self.template_name == ORIGINAL

    def is_user_defined_solution(self) -> bool:
        """Return whether the file is the reference solution of a lecture that a user has added.

        Its author is then testing the lecture itself, including the classes that it provides.
        """
        course = current_course()
        solution = course.solution_path(self.lecture).resolve()
        is_solution = self.folder.resolve() in (solution, solution.parent)
        return is_solution and course.is_user_defined(self.lecture)

    # -- its classes

    def name_of(self, algorithm: str) -> str:
        """Return the name of the student's class for a published algorithm.

        This is the published name itself, unless a class with another name is graded in its place.
        """
        class_names = dict(self.stand_ins) | dict(self.names)
        return class_names.get(algorithm, algorithm)

    def has(self, algorithm: str) -> bool:
        """Return whether the exercise file has a class for a published algorithm."""
        return self.name_of(algorithm) in self.list_classes()

    def is_as_given(self, algorithm: str) -> bool:
        """Return whether the class for a published algorithm is unchanged from the template."""
        return is_unchanged_class(self.file, self.name_of(algorithm), self.template)

    def list_classes(self) -> list[str]:
        """Return the device classes in the file. Raises `CouldNotRun` if it cannot be parsed."""
        try:
            return find_algorithms(self.file)
        except SyntaxError as error:
            problem = f"{self.file.name}, line {error.lineno}: {error.msg}"
            raise CouldNotRun(problem, details=_quote_offending_line(error)) from None
        except OSError as error:
            raise CouldNotRun(f"{self.file.name} cannot be read: {error.strerror}") from None

    def list_student_classes(self) -> list[str]:
        """Return the device classes that the student has added, except for those in `names`.

        A class does not count if it is in the template, is imported, or only duplicates another.
        """
        assigned_classes = dict(self.names).values()
        classes = [name for name in self.list_classes() if name not in assigned_classes]
        template = self.template
        provided_classes = find_algorithms(template) if template.is_file() else []
        return [
            name
            for name in classes
            if name not in provided_classes
            and defines_class(self.file, name)
            and not find_duplicated_class(self.file, name, template)
        ]

    def list_missing_algorithms(self, published: Iterable[str]) -> list[str]:
        """Return the `published` algorithms that may have no finished class, except in `names`."""
        classes = self.list_classes()
        assigned_algorithms = dict(self.names)
        missing = []
        for algorithm in published:
            if algorithm in assigned_algorithms:
                continue
            if algorithm not in classes or may_be_abandoned(self.file, algorithm):
                missing.append(algorithm)
        return missing

    def require_runnable(self, config: RunConfig) -> None:
        """Raise `NotPassed` unless the file has a class of the student's that `config` can run."""
        class_name = config.algorithm
        try:
            validate_config(config)
        except UsageError as error:
            if class_name in self.list_classes():
                raise CouldNotRun(str(error)) from None
            raise build_missing_class_error(self.file, class_name, self.ungraded_classes) from None
        if base := find_duplicated_class(self.file, class_name, self.template):
            raise NotYetImplemented(f"{class_name} adds nothing to {base}, which is given")
        algorithm = config.stands_for or class_name
        if borrowed := find_borrowed_class(self.lecture, self.file, class_name, algorithm):
            source = f"{borrowed.definition.name} in {Path(borrowed.file).name}"
            raise NotYetImplemented(f"{class_name} adds nothing to {source}, which is given")

    # -- classes with other names

    def with_class_names(self, names: dict[str, str]) -> Self:
        """Return a copy in which `names` maps published algorithms to the student's classes."""
        return replace(self, names=tuple(names.items()))

    def with_stand_ins(self, stand_ins: Mapping[str, str], ungraded: Sequence[str]) -> Self:
        """Return a copy in which `stand_ins` maps published algorithms to the student's classes.

        `ungraded` are the student's classes that stand in for no algorithm. Nothing can stand in
        for a class of the lecture's harness, because it might demand less.
        """
        harness = current_course().get(self.lecture, Lecture()).harness
        allowed = {
            algorithm: name for algorithm, name in stand_ins.items() if algorithm not in harness
        }
        refused = [name for name in stand_ins.values() if name not in allowed.values()]
        return replace(
            self, stand_ins=tuple(allowed.items()), ungraded_classes=(*ungraded, *refused)
        )

    def with_best_fits(
        self, published: Iterable[str], tried: Callable[[str], dict[str, int]]
    ) -> Self:
        """Return a copy in which the best-rated class stands in for each missing algorithm.

        `tried` takes the name of a class, runs it, and rates it for each of the `published`
        algorithms. A class needs a rating above zero. In a tie the algorithm's own class wins, or
        else an existing stand-in. Nothing changes if the user has assigned names.
        """
        try:
            missing = self.list_missing_algorithms(published)
        except CouldNotRun:
            return self
        if not missing or self.names:
            return self
        classes = self.list_classes()
        finished_classes = [name for name in classes if not may_be_abandoned(self.file, name)]
        ratings = {name: tried(name) for name in finished_classes}
        stand_ins = dict(self.stand_ins)
        candidates = [*self.ungraded_classes, *stand_ins.values()]
        for algorithm in missing:
            scores = {name: ratings[name].get(algorithm, 0) for name in ratings}
            best_score = max(scores.values(), default=0)
            best_classes = [name for name, score in scores.items() if score == best_score]
            has_rival = best_score > 0 or algorithm in stand_ins
            has_own_class = has_rival and algorithm in classes
            own_score = tried(algorithm).get(algorithm, 0) if has_own_class else 0
            if own_score and own_score >= best_score:
                stand_ins.pop(algorithm, None)
            elif best_score and stand_ins.get(algorithm) not in best_classes:
                stand_ins[algorithm] = best_classes[0]

        ungraded = [name for name in candidates if name not in stand_ins.values()]
        return self.with_stand_ins(stand_ins, ungraded)

    @property
    def stand_in_note(self) -> str:
        """A note on which classes are graded as which algorithm, and which are not graded."""
        clauses = [f"{name} is graded as {algorithm}" for algorithm, name in self.stand_ins]
        if self.ungraded_classes and not self.names:
            clauses.append(f"not graded: {', '.join(self.ungraded_classes)}")
        return "; ".join(clauses)


def _quote_offending_line(error: SyntaxError) -> tuple[str, ...]:
    """Return the details of a verdict on a syntax error: its line, and a caret below the spot."""
    line, _, _ = (error.text or "").replace("\t", " ").partition("\n")
    code = shorten(line.strip())
    if not code:
        return ()
    label = f"{error.lineno}  "
    excerpt = f"{label}{code}\n"
    indentation = len(line) - len(line.lstrip())
    column = (error.offset or 0) - 1 - indentation  # The offset counts from 1.
    if 0 <= column <= len(code):
        excerpt += f"{' ' * (len(label) + column)}^\n"
    return (excerpt,)
