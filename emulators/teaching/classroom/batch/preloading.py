"""Loads in advance everything that grading would otherwise load or patch on first use.

`tamper_detection` watches only the modules that are imported when it takes its snapshot, and it
reports any later change to them. So a worker has to bring the framework into its final state first.
"""

from __future__ import annotations

import contextlib
import sys
from importlib import import_module
from pkgutil import iter_modules, walk_packages

from emulators.engine.inspection.imported_files import imported_lecture_modules
from emulators.engine.stand_ins.provided_programs import install_stand_ins
from emulators.execution.course.catalog import BUILTIN_COURSE, Course, current_course
from emulators.execution.course.declaration import Lecture
from emulators.execution.course.earlier_templates import ORIGINAL
from emulators.execution.course.property_registry import available_properties
from emulators.execution.course.templates.unedited import template_text
from emulators.execution.course.workloads import load_workload
from emulators.MessageStub import complete_message_classes
from emulators.support.base.usage_error import UsageError

_CHECKER_PACKAGES = (
    "emulators.api",
    "emulators.execution.properties",
    "emulators.execution.course",
    "emulators.search.explore",
    "emulators.engine.inspection",
    "emulators.engine.simulation.hints",
    "emulators.search.stress",
)
_CHECKER_MODULES = (
    "emulators.teaching.grading.failures.evidence",
    "emulators.execution.runs.release_rules",
    "emulators.execution.runs.replay",
    "emulators.engine.events.recorder",
    "emulators.engine.events.recording_reader",
    "emulators.engine.events.differences",
    "emulators.engine.events.value_layout",
    "emulators.engine.simulation.faults.attack_injector",
    "emulators.teaching.grading.series.schedules",
    "emulators.engine.simulation.program_state",
    "emulators.execution.runs.assumptions",
    "emulators.views.export.run_data",
    "emulators.engine.simulation.mix",
)


def preload_checkers() -> None:
    """Import and initialize all code of the framework and the course that decides a verdict."""
    from emulators.engine.inspection.value_stack import is_stack_readable

    for package_name in _CHECKER_PACKAGES:
        package = import_module(package_name)
        for module in walk_packages(package.__path__, f"{package.__name__}."):
            import_module(module.name)
    for module_name in _CHECKER_MODULES:
        import_module(module_name)
    is_stack_readable()  # Its first call runs a test, and caches the result.

    course = current_course()
    for lecture in course.valid_lectures():
        _preload_lecture(course, lecture)
    complete_message_classes()

    # Python must forget what it saw in the package `tests` when it imported the suite's helpers. A
    # submission may not list that folder, so it then finds no `tests.solutions`, as in a handout.
    for folder in list(getattr(sys.modules.get("tests"), "__path__", ())):
        sys.path_importer_cache.pop(folder, None)


def _preload_lecture(course: Course, lecture: Lecture) -> None:
    """Load the modules, properties and workloads of a lecture.

    Errors are ignored here. They are reported when a case needs the broken part.
    """
    for module_name in _list_lecture_modules(course, lecture):
        with contextlib.suppress(Exception):
            import_module(module_name)

    algorithm_names = ("", *lecture.algorithms)  # The empty name stands for the default algorithm.
    for name in algorithm_names:
        with contextlib.suppress(UsageError):
            # This gives a name to each property that has none.
            available_properties(lecture.number, name, template=ORIGINAL)
    for name in algorithm_names:
        algorithm = lecture.algorithm([name])
        with contextlib.suppress(UsageError):
            load_workload(algorithm)  # This installs the stand-ins in the workload's module.

    # A template that replaces a built-in one may reach the same modules through other files.
    with contextlib.suppress(OSError, SyntaxError, ValueError):
        templates = [course.template_path(lecture.number).read_bytes()]
        if lecture.number in BUILTIN_COURSE:
            templates.insert(0, template_text(BUILTIN_COURSE, lecture.number))
        for template in templates:
            for module_name in imported_lecture_modules(template):  # Its first run would patch it.
                install_stand_ins(sys.modules.get(module_name))


def _list_lecture_modules(course: Course, lecture: Lecture) -> list[str]:
    """Return the full names of a lecture's modules, except for its commands and its solutions."""
    folder = course.declaration_path(lecture.number)
    if not folder:
        return []
    names = {module.name for module in iter_modules([str(folder)])}
    for command in lecture.commands.values():
        command_module, _, _ = command.home.partition(":")
        names.discard(command_module)
    names -= {path.stem for path in course.spoiler_paths(lecture.number)}
    return [f"{course.package_name(lecture.number)}.{name}" for name in sorted(names)]
