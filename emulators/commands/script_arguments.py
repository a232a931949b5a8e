"""Converts the arguments of a script's call, a program and options, into a command's request."""

from __future__ import annotations

import inspect
import sys
import tempfile
from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext, suppress
from pathlib import Path
from typing import Any, ParamSpec, Protocol, TypeVar

from emulators.base.usage_error import UsageError, closest_match
from emulators.commands.request import ProgramRequest, Request
from emulators.commands.result import CommandResult
from emulators.commands.script_classes import (
    ScriptProgram,
    published_name,
    refuse_stale,
    scratch_folder,
)
from emulators.course.catalog import default_exercises_folder, using_course
from emulators.course.roles import algorithms_and_parts, default_algorithm
from emulators.options.declaration import options_of
from emulators.options.values import ensure_list
from emulators.runs.config import REAL_PROCESS_TYPES, RunConfig, exercise_file

_Options = ParamSpec("_Options")
_Request = TypeVar("_Request", bound=Request)
_Result = TypeVar("_Result", bound=CommandResult)
_Result_co = TypeVar("_Result_co", bound=CommandResult, covariant=True)
_JUDGES = ("observers", "properties", "adversary", "invariants", "goals", "prunes", "stages")
"""The options that have code of the script."""
Program = type | str | int | Request | None
"""A device class, its name, the number of a lecture, or a whole request."""


class Call(Protocol[_Options, _Result_co]):
    """A command as a function of a program and of the options of its request."""

    def __call__(
        self, program: Program = None, /, *nothing: _Options.args, **options: _Options.kwargs
    ) -> _Result_co:
        """Do the command. Raises `UsageError` for wrong input."""


def call_of(
    kind: Callable[_Options, _Request], do: Callable[[_Request], _Result]
) -> Call[_Options, _Result]:
    """Return the function that makes a request of some `kind`, and lets `do` answer it."""

    def call(
        program: Program = None, /, *nothing: _Options.args, **given: _Options.kwargs
    ) -> _Result:
        if nothing:
            raise UsageError(
                "after the program, pass each option as a keyword argument, as in seed=1"
            )
        try:
            result = do(_request(kind, program, by_field(kind, given), sys._getframe(1).f_globals))
        except UsageError as error:
            raise error.with_traceback(None) from None  # without the way through the framework
        if result.status == 130:  # or a loop over many calls could not be ended
            raise KeyboardInterrupt
        return result

    first, *_ = inspect.signature(call).parameters.values()
    others = [
        known for known in inspect.signature(kind).parameters.values() if known.name != "named"
    ]
    vars(call)["__signature__"] = inspect.Signature([first, *others])
    call.__name__ = call.__qualname__ = do.__name__.lstrip("_")
    call.__doc__ = documented(do.__doc__, kind)
    return call


def documented(about: str | None, *kinds: Any) -> str:
    """Return a docstring, with a line for each option of some kinds of request."""
    declared = {name: known for kind in kinds for name, known in options_of(kind).items()}
    helps = getattr(kinds[-1], "helps", {})
    taken = (pair for pair in declared.items() if kinds[-1].command not in pair[1].not_for)
    lines = (f"{name}: {helps.get(name, known.help)}" for name, known in taken)
    return "\n".join([inspect.cleandoc(about or ""), "", *lines])


def by_field(kind: Any, given: Mapping[str, Any], *more: Any) -> dict[str, Any]:
    """Return options by the names of their fields; a script may also name them as their flags."""
    declared = {name: known for other in (*more, kind) for name, known in options_of(other).items()}
    names = {flag[2:].replace("-", "_"): name for name in declared for flag in declared[name].flags}
    names |= {name: name for name in declared}
    for name in given.keys() - names.keys():
        meant = closest_match(name, names)
        hint = f"did you mean {meant}?" if meant else f"choose from {', '.join(declared)}"
        raise UsageError(f"{kind.command} has no option {name!r}; {hint}")
    return {names[name]: value for name, value in given.items()}


def _request(kind: Any, program: Program, options: dict[str, Any], caller: dict[str, Any]) -> Any:
    if isinstance(program, Request):
        return kind(**program.given_options() | options)
    copied: list[type] = []
    with in_course(options):
        if isinstance(program, type):
            options, copied = _with_class(kind, options, program, caller.get("__name__", ""))
        else:
            options = _with_name(options, program)
        if issubclass(kind, ProgramRequest) and "replay" not in options:
            options = with_default_algorithm(options)
        request = kind(**options, named=(*options,))
    script = caller.get("__file__") or ""
    is_program = script and Path(script).resolve() == Path(options.get("file") or "").resolve()
    judges = (
        judge for name in _JUDGES for judge in ensure_list(getattr(request, name, None) or ())
    )
    refuse_stale(judges, copied, "" if is_program else script)
    return request


def _with_class(
    kind: Any, options: dict[str, Any], program: type, caller: str
) -> tuple[dict[str, Any], list[type]]:
    """Return the options for a device class, and the classes of the script that are copied."""
    refuse_files(options)
    elsewhere = [name for name in ("cluster", "isolated") if options.get(name)]
    elsewhere += ["type"] * (options.get("type") in REAL_PROCESS_TYPES) + ["jobs"] * (
        options.get("jobs") not in (None, 1)
    )
    given = ScriptProgram([program], caller, kind.command in ("run", "explore") and not elsewhere)
    if given.is_confined and elsewhere:
        problem = f"{program.__name__} uses an object that exists only in this process"
        raise UsageError(f"{problem}: leave out {elsewhere[0]}")
    name = program.__name__
    if kind.command == "grade" and (published := published_name(program)) != name:
        name = f"{published}={name}"
    alone = {"jobs": 1} if given.is_confined and "jobs" in options_of(kind) else {}
    return {**given.options(), "algorithm": name, **options, **alone}, given.copied


def in_course(options: Mapping[str, Any]) -> AbstractContextManager[object]:
    """Return a context manager in which the course that some options name is the current one."""
    return using_course(options["course"]) if options.get("course") else nullcontext()


def with_default_algorithm(options: dict[str, Any]) -> dict[str, Any]:
    """Return some options; if they name only a lecture, with the first algorithm of its file."""
    if type(options.get("lecture")) is not int or options.get("algorithm"):
        return options
    place = options.get("file") or options.get("exercises") or default_exercises_folder()
    config = RunConfig(options["lecture"], "", exercises=Path(place))
    with suppress(SyntaxError):  # the run says where
        found, _ = algorithms_and_parts(config.declared_lecture, exercise_file(config))
        return {**options, "algorithm": default_algorithm(config.declared_lecture, found) or None}
    return {**options, "algorithm": next(iter(config.declared_lecture.algorithms), None)}


def _with_name(options: dict[str, Any], program: object) -> dict[str, Any]:
    """Return the options for the name of an algorithm, or for the number of a lecture."""
    if name := {str: "algorithm", int: "lecture"}.get(type(program)):
        if options.get(name) not in (None, program):
            raise UsageError(f"the {name} is given twice: as {program!r} and as {options[name]!r}")
        return {**options, name: program}
    if program is not None:
        raise UsageError(f"{program!r} is not a device class, the name of one, or a lecture number")
    return options


def refuse_files(options: Mapping[str, Any]) -> None:
    """Raise `UsageError` if a file is named beside a class."""
    if not options.keys().isdisjoint(("file", "exercises")):
        raise UsageError("a class already determines its file: leave out file and exercises")


def scratch_recording() -> Path | None:
    """Return where to record a run so that a notebook can play it; None outside a notebook."""
    if "ipykernel" not in sys.modules:
        return None
    return Path(tempfile.mkdtemp(dir=scratch_folder()), "run.jsonl")
