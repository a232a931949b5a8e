"""Given classes that a submission has not changed, and the brief test that is enough for them."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, fields
from pathlib import Path
from types import CodeType, ModuleType, SimpleNamespace
from typing import TYPE_CHECKING, Any, TypeVar, cast

from emulators.base.errors import Unresponsive
from emulators.course.catalog import current_course
from emulators.course.provided_templates import provided_template_text
from emulators.grading.classes.code_comparison import are_alike
from emulators.grading.series.runs import Runs
from emulators.grading.series.stress_runs import Stress
from emulators.grading.submission import Submission
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import activate_scheduler
from emulators.runs.config import RunConfig
from emulators.runs.run_network import build_network
from emulators.simulation.watchdog import Watchdog
from emulators.stand_ins.loader import Loader
from emulators.stand_ins.output_capture import capture_output

if TYPE_CHECKING:
    from emulators.grading.series.schedules import Schedules

_Search = TypeVar("_Search", "Schedules", Stress)
_RUNS, _STATES = 1, 20
"""What a brief test has in place of each series of runs, and of a search that it begins with."""


class NeedsFullTest(Exception):
    """Raised where a brief test is not enough, or where it cannot be told whether it is."""


def unchanged_classes(submission: Submission, names: Iterable[str]) -> list[str]:
    """Return those of some classes that are as in the template, with all that they can reach.

    Both files are loaded, and what they hold is compared. In doubt a class counts as changed.
    """
    config = RunConfig(submission.lecture, "", exercises=submission.folder)
    template = current_course().template_path(submission.lecture)
    loading = SimpleNamespace(progress=lambda: len(sys.modules))
    scheduler = config.create_scheduler(Seeded(0))
    with suppress(Exception, SystemExit, Unresponsive):  # the cases say what is wrong with the file
        file = submission.file
        with capture_output(), activate_scheduler(scheduler), Watchdog(loading):
            ours = Loader(template.parent, _GivenProgram(submission.lecture, file.parent))
            given, given_setting = ours.load(template.stem), _setting(config, ours)
            before = _shared()
            theirs = Loader(file.parent)
            own, own_setting = theirs.load(file.stem), _setting(config, theirs)
            if scheduler.input_count or scheduler.tasks or scheduler.timers or _is_patched(before):
                return []  # the next run may load something else, or run beside something else
            return [
                name
                for name in names
                if are_alike(
                    (getattr(given, name, False), given_setting),
                    (getattr(own, submission.name_of(name), None), own_setting),
                )
            ]
    return []


def _setting(config: RunConfig, loader: Loader) -> list[object]:
    """Return what a lecture takes from a program beside the class: network, and what it `reads`."""
    namespaces = [vars(module) for module in loader.modules()]
    read = (
        next((namespace[name] for namespace in namespaces if name in namespace), None)
        for name in config.declared_lecture.reads
    )
    return [build_network(config, loader), *read]


class _GivenProgram(dict[Path, CodeType]):
    """The code of a course's exercise files as they were given to whoever works in `folder`."""

    def __init__(self, lecture: int, folder: Path) -> None:
        self._homes, self._folder = current_course().roots_of(lecture), folder

    def __contains__(self, path: Any) -> bool:
        folders = (Path(home, "exercises").resolve() for home in current_course().roots)
        for folder in filter(path.is_relative_to, folders):
            name = path.relative_to(folder).as_posix()
            own = self._folder / name
            text = provided_template_text(name, own if own.exists() else self._folder, self._homes)
            if text is None:  # the student's file may be all that is left of it
                raise NeedsFullTest
            self[path] = compile(text, path, "exec", dont_inherit=True)
        return super().__contains__(path)


def _shared() -> list[tuple[Any, dict[str, Any]]]:
    """Return the modules and classes that all programs share, each with what it holds now."""
    modules = [module for module in list(sys.modules.values()) if type(module) is ModuleType]
    values = (value for module in modules for value in vars(module).values())
    classes = {id(value): value for value in values if issubclass(type(value), type)}
    return [(owner, dict(vars(owner))) for owner in (*modules, *classes.values())]


def _is_patched(before: list[tuple[Any, dict[str, Any]]]) -> bool:
    """Return whether a shared module or class has changed; an import is no change."""
    return any(
        held.keys() - vars(owner).keys()
        or any(
            held[name] is not value if name in held else type(value) is not ModuleType
            for name, value in vars(owner).items()
        )
        for owner, held in before
    )


@dataclass(frozen=True)
class BriefTest(Submission):
    """Submission of which a case gets few runs and states, and only of `unchanged` classes."""

    unchanged: tuple[str, ...] = ()

    @classmethod
    def of(cls, submission: Submission, unchanged: Iterable[str]) -> BriefTest:
        """Return the brief test of a submission. It shows no evidence: a full one follows then."""
        kept = {field.name: getattr(submission, field.name) for field in fields(Submission)}
        kept |= {"seeds": _RUNS, "in_turns": True, "evidence": False, "out": None}
        return cls(**kept, unchanged=tuple(map(submission.name_of, unchanged)))

    def runs(self, algorithm: str = "", **options: Any) -> Runs:
        """Return the first run. Raises `NeedsFullTest` if another class takes part in it."""
        runs = super().runs(algorithm, **options)
        for config in runs.configs:
            self._require_unchanged(config)
        return runs

    def schedules(self, algorithm: str = "", **options: Any) -> Schedules:
        """Return a short search. Raises `NeedsFullTest` if it is about another class."""
        schedules = super().schedules(algorithm, **options | {"states": _STATES, "moves": 0})
        self._require_unchanged(schedules.config)
        return self._unless_tested(schedules)

    def stress(self, algorithm: str = "", **options: Any) -> Stress:
        """Return one run against the adversary. Raises `NeedsFullTest` as `runs` does."""
        stress = super().stress(algorithm, **options)
        for model in stress.models:
            self._require_unchanged(model.config)
        return self._unless_tested(stress)

    def _unless_tested(self, search: _Search) -> _Search:
        """Return a search, or leave it out if the case has looked at something already."""
        left_out = SimpleNamespace(satisfy=lambda *judgements, **options: None)
        return cast("_Search", left_out) if str(self.coverage) else search

    def _require_unchanged(self, config: RunConfig) -> None:
        if config.algorithm not in self.unchanged or (config.network and config.network.byzantine):
            raise NeedsFullTest
