"""Recognizes provided classes that a submission has not changed, and tests them only briefly.

A class that is still the template's is known to be correct, so testing it in full would only make
the student wait. The shortcut must never hide a mistake: when in doubt, a class counts as changed.

`find_unchanged_classes` recognizes these classes. Their cases then receive a `BriefTest` in place
of the submission. Either half gives up on the shortcut by raising `NeedsFullTest`.
"""

from __future__ import annotations

import sys
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, fields
from pathlib import Path
from types import CodeType, ModuleType, SimpleNamespace
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar, cast

from emulators.engine.inspection.comparison import are_alike
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import activate_scheduler
from emulators.engine.simulation import watchdog
from emulators.engine.stand_ins.loader import Loader
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.course.catalog import current_course
from emulators.execution.course.templates.unedited import provided_template_text
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.run_network import build_network
from emulators.support.base.errors import Unresponsive
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.series.stress_runs import Stress
from emulators.teaching.grading.submission import Submission

if TYPE_CHECKING:
    from emulators.teaching.grading.series.schedules import Schedules

_Search = TypeVar("_Search", "Schedules", Stress)
_BRIEF_RUN_COUNT = 1
_BRIEF_STATE_COUNT = 20


class NeedsFullTest(Exception):
    """Raised if a brief test is not enough, or if we cannot tell whether it is."""


# -- comparing the classes with those of the template


class _LoadedExercise(NamedTuple):
    """An exercise file that has been executed."""

    module: ModuleType
    lecture_inputs: list[object]
    """What the lecture takes from it besides a class: the network, and the names that it reads."""


def find_unchanged_classes(submission: Submission, names: Iterable[str]) -> list[str]:
    """Return the classes among `names` that the student has left as they are in the template.

    This loads the template and the student's file, and compares each class along with everything
    that it refers to. The result is empty if loading fails or has side effects.
    """
    config = RunConfig(submission.lecture, "", exercises=submission.folder)
    template_file = current_course().template_path(submission.lecture)
    scheduler = config.create_scheduler(Seeded(0))
    # For the watchdog, a file that is still importing modules is making progress.
    import_monitor = SimpleNamespace(progress=lambda: len(sys.modules))

    # If the file does not load, the test cases will report why.
    with suppress(Exception, SystemExit, Unresponsive):
        student_file = submission.file
        with capture_output(), activate_scheduler(scheduler), watchdog.Watchdog(import_monitor):
            provided_code = _ProvidedCodeTable(submission.lecture, student_file.parent)
            template_loader = Loader(template_file.parent, provided_code)
            template = _load_exercise(template_loader, template_file, config)
            snapshots = _snapshot_shared_namespaces()
            work = _load_exercise(Loader(student_file.parent), student_file, config)

            # After a random draw, the next load may differ. Threads, timers and patches can affect
            # a class without being reachable from it. A comparison would miss all of these.
            has_used_scheduler = scheduler.input_count or scheduler.tasks or scheduler.timers
            if has_used_scheduler or any(map(_was_patched, snapshots)):
                return []
            return [name for name in names if _is_unchanged(name, submission, template, work)]
    return []


def _is_unchanged(
    name: str, submission: Submission, template: _LoadedExercise, work: _LoadedExercise
) -> bool:
    """Return whether a class of the template would run the same in the student's `work`."""
    student_name = submission.name_of(name)
    provided_class = getattr(template.module, name, None)
    student_class = getattr(work.module, student_name, None)
    if provided_class is None:
        return False
    return are_alike(
        (provided_class, template.lecture_inputs), (student_class, work.lecture_inputs)
    )


# -- loading the two files


def _load_exercise(loader: Loader, file: Path, config: RunConfig) -> _LoadedExercise:
    """Execute an exercise file, and collect what the lecture would take from it for a run."""
    module = loader.load(file.stem)
    values = [loader.read_constant(name) for name in config.declared_lecture.reads]
    network = build_network(config, loader)
    return _LoadedExercise(module, [network, *values])


class _ProvidedCodeTable(dict[Path, CodeType]):
    """A `Loader`'s table of code, with the exercise files as they were given to the student.

    The course's folder of exercises cannot be trusted for that: the student may work in it.
    """

    def __init__(self, lecture: int, student_folder: Path) -> None:
        self._lecture_roots = current_course().roots_of(lecture)
        self._student_folder = student_folder

    def __contains__(self, path: Any) -> bool:
        """Return whether the table has code for a path, after compiling it if it is an exercise.

        The loader asks this before it reads a file, so the table can be filled on demand. Raises
        `NeedsFullTest` if the text that the student was given is not available.
        """
        for root in current_course().roots:
            exercises_folder = Path(root, "exercises").resolve()
            if not path.is_relative_to(exercises_folder):
                continue
            name = path.relative_to(exercises_folder).as_posix()
            # The student's file may be in the template's place, and must not be taken for it.
            student_file = self._student_folder / name
            location = student_file if student_file.exists() else self._student_folder
            text = provided_template_text(name, location, self._lecture_roots)
            if text is None:  # The student's edited file may be the only copy that is left.
                raise NeedsFullTest
            self[path] = compile(text, path, "exec", dont_inherit=True, optimize=0)
        return super().__contains__(path)


# -- noticing side effects of loading


class _NamespaceSnapshot(NamedTuple):
    """A module or a class, and the members that it had at some time."""

    owner: Any
    members: dict[str, Any]


def _snapshot_shared_namespaces() -> list[_NamespaceSnapshot]:
    """Record the members of every imported module and its classes, which all programs share."""
    modules = [module for module in list(sys.modules.values()) if type(module) is ModuleType]
    modules.remove(watchdog)  # It changes its own globals whenever a load takes a while.
    classes_by_id = {}
    for module in modules:
        for value in vars(module).values():
            if issubclass(type(value), type):  # Unlike `isinstance`, this runs no code of `value`.
                classes_by_id[id(value)] = value
    owners = [*modules, *classes_by_id.values()]
    return [_NamespaceSnapshot(owner, dict(vars(owner))) for owner in owners]


def _was_patched(snapshot: _NamespaceSnapshot) -> bool:
    old_members = snapshot.members
    new_members = vars(snapshot.owner)
    if old_members.keys() - new_members.keys():
        return True
    for name, value in new_members.items():
        if name in old_members:
            if old_members[name] is not value:
                return True
        elif type(value) is not ModuleType:  # An import adds a submodule to its package.
            return True
    return False


# -- testing briefly


@dataclass(frozen=True)
class BriefTest(Submission):
    """A submission that gives each test case only a few runs and states.

    It raises `NeedsFullTest` as soon as a case involves a class that is not among the `unchanged`.
    """

    unchanged: tuple[str, ...] = ()

    @classmethod
    def from_submission(cls, submission: Submission, unchanged: Iterable[str]) -> BriefTest:
        """Return the brief test of a submission, given the published names of `unchanged` classes.

        It collects no evidence, because a full test follows if it fails.
        """
        values = {field.name: getattr(submission, field.name) for field in fields(Submission)}
        values.update(seeds=_BRIEF_RUN_COUNT, in_turns=True, evidence=False, out=None)
        student_names = tuple(submission.name_of(name) for name in unchanged)
        return cls(**values, unchanged=student_names)

    def runs(self, algorithm: str = "", **options: Any) -> Runs:
        """Return only the first run of a series. Raises `NeedsFullTest`."""
        runs = super().runs(algorithm, **options)
        for config in runs.configs:
            self._require_unchanged(config)
        return runs

    def schedules(self, algorithm: str = "", **options: Any) -> Schedules:
        """Return a search of only a few states. Raises `NeedsFullTest`."""
        options.update(states=_BRIEF_STATE_COUNT, moves=0)
        schedules = super().schedules(algorithm, **options)
        self._require_unchanged(schedules.config)
        return self._skip_if_covered(schedules)

    def stress(self, algorithm: str = "", **options: Any) -> Stress:
        """Return a single run against the adversary. Raises `NeedsFullTest`."""
        stress = super().stress(algorithm, **options)
        for model in stress.models:
            self._require_unchanged(model.config)
        return self._skip_if_covered(stress)

    def _skip_if_covered(self, search: _Search) -> _Search:
        """Return a search, or a dummy that always passes if the case has already run something."""
        if not str(self.coverage):
            return search
        dummy_search = SimpleNamespace(satisfy=lambda *checks, **options: None)
        return cast("_Search", dummy_search)

    def _require_unchanged(self, config: RunConfig) -> None:
        """Raise `NeedsFullTest` if a run may involve any class other than the unchanged ones."""
        has_byzantine_devices = bool(config.network and config.network.byzantine)
        if config.algorithm not in self.unchanged or has_byzantine_devices:
            raise NeedsFullTest
