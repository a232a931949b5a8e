"""Wraps a command as a Python function, and converts that function's arguments into a request.

Such a function takes a *program* and keyword options. The program may be a device class, in which
case `script_classes` finds a file for it. `script_functions` defines the actual functions.
"""

from __future__ import annotations

import inspect
import sys
import tempfile
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import Any, Protocol

from emulators.commands.request import ProgramRequest, Request
from emulators.commands.result import EXIT_INTERRUPTED, CommandResult
from emulators.commands.script_classes import (
    ScriptProgram,
    find_template_class,
    get_scratch_folder,
    reject_stale_references,
)
from emulators.engine.options.declaration import Option, options_of
from emulators.engine.options.values import ensure_list
from emulators.execution.course.catalog import default_exercises_folder, using_course
from emulators.execution.course.roles import algorithms_and_parts, default_algorithm
from emulators.execution.runs.config import REAL_PROCESS_TYPES, RunConfig, exercise_file
from emulators.support.base.usage_error import UsageError, closest_match
from emulators.support.base.user_paths import anchor_path, keeping_users_folder
from emulators.support.bootstrap.host import is_notebook

ProgramArgument = type | str | int | Request | None
"""A device class, its name, the number of a lecture, or a whole request."""


class CommandFunction[**Options, Result: CommandResult](Protocol):
    """The type of a function that takes a program, followed by the options of a request."""

    def __call__(
        self, program: ProgramArgument = None, /, *args: Options.args, **options: Options.kwargs
    ) -> Result:
        """Run the command. Raises `UsageError` for invalid input."""


def make_command_function[**Options, RequestT: Request, Result: CommandResult](
    request_class: Callable[Options, RequestT], handler: Callable[[RequestT], Result]
) -> CommandFunction[Options, Result]:
    """Return a function that builds a request from its arguments, and passes that to `handler`.

    The function gets the handler's name and docstring, and the request's fields as its keywords.
    """

    def call(
        program: ProgramArgument = None, /, *args: Options.args, **keywords: Options.kwargs
    ) -> Result:
        if args:  # `ParamSpec` requires this parameter, but requests take only keywords
            raise UsageError(
                "after the program, pass each option as a keyword argument, as in seed=1"
            )
        caller_globals = sys._getframe(1).f_globals
        try:
            options = normalize_keywords(request_class, keywords)
            with keeping_users_folder():
                result = handler(_build_request(request_class, program, options, caller_globals))
        except UsageError as error:
            raise error.with_traceback(None) from None  # hide the framework's frames
        if result.status == EXIT_INTERRUPTED:  # otherwise Ctrl-C could not end a loop of calls
            raise KeyboardInterrupt
        return result

    program_parameter = inspect.signature(call).parameters["program"]
    fields = inspect.signature(request_class).parameters.values()
    option_parameters = [field for field in fields if field.name != "named"]
    vars(call)["__signature__"] = inspect.Signature([program_parameter, *option_parameters])
    call.__name__ = call.__qualname__ = handler.__name__.lstrip("_")
    call.__doc__ = build_docstring(handler.__doc__, request_class)
    return call


def build_docstring(introduction: str | None, request_class: Any, *other_classes: Any) -> str:
    """Return a docstring with an introduction, followed by a line of help for each option.

    The command accepts the options of `other_classes` in addition to those of its request.
    """
    help_overrides = getattr(request_class, "helps", {})
    lines = [inspect.cleandoc(introduction or ""), ""]
    for name, declaration in _merge_declarations(*other_classes, request_class).items():
        if request_class.command not in declaration.not_for:
            lines.append(f"{name}: {help_overrides.get(name, declaration.help)}")
    return "\n".join(lines)


def normalize_keywords(
    request_class: Any, keywords: Mapping[str, Any], *other_classes: Any
) -> dict[str, Any]:
    """Rename keyword arguments to the names of their fields. Raises `UsageError` for unknown ones.

    A script may also name an option after one of its flags, as in `check=` for the field `checks`.
    The command accepts the options of `other_classes` in addition to those of its request.
    """
    declarations = _merge_declarations(*other_classes, request_class)
    field_by_keyword = {}
    for name, declaration in declarations.items():
        if declaration.default is True:
            continue  # Its flag means the opposite.
        for flag in declaration.flags:
            field_by_keyword[flag.removeprefix("--").replace("-", "_")] = name
    # The name of a field wins over a flag of another field.
    field_by_keyword.update({name: name for name in declarations})

    for keyword in keywords:
        if keyword in field_by_keyword:
            continue
        if suggestion := closest_match(keyword, field_by_keyword):
            hint = f"did you mean {suggestion}?"
        else:
            hint = f"choose from {', '.join(declarations)}"
        raise UsageError(f"{request_class.command} has no option {keyword!r}; {hint}")

    options = {}
    for keyword, value in keywords.items():
        name = field_by_keyword[keyword]
        if name in options:
            raise UsageError(f"{name} is given twice, under two of its names")
        options[name] = value
    return options


def _merge_declarations(*option_classes: Any) -> dict[str, Option]:
    """Return the options of several dataclasses by name. A later class overrides an earlier one."""
    declarations: dict[str, Option] = {}
    for option_class in option_classes:
        declarations.update(options_of(option_class))
    return declarations


# -- from arguments to a request


def _build_request(
    request_class: Any,
    program: ProgramArgument,
    options: dict[str, Any],
    caller_globals: dict[str, Any],
) -> Any:
    if isinstance(program, Request):
        merged_options = program.given_options() | options
        return request_class(**merged_options)

    copied_classes: list[type] = []
    with use_course_from(options):
        if isinstance(program, type):
            caller = caller_globals.get("__name__", "")
            options, copied_classes = _add_device_class(options, program, request_class, caller)
        elif program is not None:
            options = _add_algorithm_or_lecture(options, program)
        if issubclass(request_class, ProgramRequest) and "replay" not in options:
            options = with_default_algorithm(options)
        request = request_class(**options, named=tuple(options))

    callbacks = []
    for name in ("observers", "properties", "adversary", "invariants", "goals", "prunes", "stages"):
        if value := getattr(request, name, None):
            callbacks += ensure_list(value)
    script = _find_unreloaded_script(caller_globals, options.get("file"))
    reject_stale_references(callbacks, copied_classes, script)
    return request


def _add_device_class(
    options: dict[str, Any], device_class: type, request_class: Any, caller: str
) -> tuple[dict[str, Any], list[type]]:
    """Return options that select a device class, and the script's classes that had to be copied.

    `caller` is the name of the module that has passed the class.
    """
    reject_file_options(options)
    multiprocess_option = _find_multiprocess_option(options)
    # The program may refer to the script's own objects only if it stays in this process.
    may_share = request_class.command in ("run", "explore") and multiprocess_option is None
    program = ScriptProgram([device_class], caller, may_share)
    algorithm = device_class.__name__
    if program.is_confined and multiprocess_option is not None:
        raise UsageError(
            f"{algorithm} uses an object that exists only in this process: leave out "
            f"{multiprocess_option}"
        )
    # A suite knows only the template's class names, so a renamed class is given as TEMPLATE=OWN.
    if request_class.command == "grade":
        template_name = find_template_class(device_class).__name__
        if template_name != algorithm:
            algorithm = f"{template_name}={algorithm}"

    new_options = {**program.to_options(), "algorithm": algorithm, **options}
    if program.is_confined and "jobs" in options_of(request_class):
        new_options["jobs"] = 1
    return new_options, program.copied_classes


def _find_multiprocess_option(options: Mapping[str, Any]) -> str | None:
    """Return the name of an option that makes other processes load the program, or None."""
    for name in ("cluster", "isolated"):
        if options.get(name):
            return name
    if options.get("type") in REAL_PROCESS_TYPES:
        return "type"
    if options.get("jobs") not in (None, 1):
        return "jobs"
    return None


def _add_algorithm_or_lecture(options: dict[str, Any], program: object) -> dict[str, Any]:
    if type(program) is str:
        name = "algorithm"
    elif type(program) is int:  # not a bool
        name = "lecture"
    else:
        raise UsageError(f"{program!r} is not a device class, the name of one, or a lecture number")
    if options.get(name) not in (None, program):
        raise UsageError(f"the {name} is given twice: as {program!r} and as {options[name]!r}")
    return {**options, name: program}


def _find_unreloaded_script(caller_globals: dict[str, Any], program_file: str | Path | None) -> str:
    """Return the path of the calling script, whose classes stay the same in all runs.

    Return "" if the caller has no file, as in a notebook. Also return "" if the script is itself
    the `program_file`, because each run then reloads the script and gets new classes.
    """
    script: str = caller_globals.get("__file__") or ""
    if script and program_file and Path(script).resolve() == Path(program_file).resolve():
        return ""
    return script


def use_course_from(options: Mapping[str, Any]) -> AbstractContextManager[object]:
    """Return a context manager that activates the course in the option `course`, if it is set."""
    course = options.get("course")
    return using_course(course) if course else nullcontext()


def with_default_algorithm(options: dict[str, Any]) -> dict[str, Any]:
    """If the options name one lecture but no algorithm, return them with its default algorithm."""
    if type(options.get("lecture")) is not int or options.get("algorithm"):
        return options
    program_path = options.get("file") or options.get("exercises") or default_exercises_folder()
    config = RunConfig(options["lecture"], "", exercises=anchor_path(program_path))
    lecture = config.declared_lecture
    try:
        algorithms, _ = algorithms_and_parts(lecture, exercise_file(config))
        algorithm = default_algorithm(lecture, algorithms) or None
    except SyntaxError:
        # Any algorithm will do, because the run is going to report the error and its line.
        algorithm = next(iter(lecture.algorithms), None)
    return {**options, "algorithm": algorithm}


def reject_file_options(options: Mapping[str, Any]) -> None:
    """Raise `UsageError` if the options name a file, although the program is a class."""
    if "file" in options or "exercises" in options:
        raise UsageError("a class already determines its file: leave out file and exercises")


def make_notebook_recording_path() -> Path | None:
    """Return a new path for a recording that a notebook can play, or None outside a notebook."""
    if not is_notebook():
        return None
    folder = tempfile.mkdtemp(dir=get_scratch_folder())
    return Path(folder, "run.jsonl")
