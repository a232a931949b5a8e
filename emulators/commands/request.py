"""The base classes of requests. A request holds the validated options of one command.

Every front end builds the same request, whether from a command line, a form or the arguments of a
script. A request can be turned back into a command line for hints, or into JSON for another
process.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, ClassVar, Self

from emulators.engine.options import values
from emulators.engine.options.declaration import PathOption, option, options_of
from emulators.engine.options.run_options import PROGRAM_GROUP, RunOptions
from emulators.engine.options.values import BadValue
from emulators.execution.course.catalog import using_course
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.file_locations import command


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class Request:
    """The base class of requests.

    Each field that is declared with `option` accepts either a Python value or the text that a user
    would type. None selects the default. An invalid value raises `UsageError`.
    """

    command: ClassVar[str] = ""
    """The name of the command that handles this kind of request."""

    course: PathOption = option(None, "the folder of the course", values.path, flags="")
    named: tuple[str, ...] = ()
    """The options that the user has set explicitly, even if only to their default value."""

    def __post_init__(self) -> None:
        """Replace the value of each option with its parsed form, or with its default if None."""
        for name, declaration in options_of(type(self)).items():
            value = getattr(self, name)
            if value is None:
                self._set(name, declaration.default)
            elif not declaration.is_default(value):
                try:
                    self._set(name, declaration.parse(value))
                except BadValue as error:
                    raise BadValue(f"argument {declaration.flag}: {error}") from None

    def __repr__(self) -> str:
        arguments = ", ".join(f"{name}={value!r}" for name, value in self.given_options().items())
        return f"{type(self).__name__}({arguments})"

    def _set(self, name: str, value: object) -> None:
        """Assign a field during initialization, although the dataclass is frozen."""
        object.__setattr__(self, name, value)

    def given_options(self) -> dict[str, Any]:
        """Return the options that were set explicitly or differ from their defaults, by name.

        Those that select the program come first, as they do on a typical command line.
        """
        declarations = list(options_of(type(self)).values())
        declarations.sort(key=lambda declaration: declaration.group != PROGRAM_GROUP)
        options = {}
        for declaration in declarations:
            value = getattr(self, declaration.name)
            if value is None:
                continue
            if declaration.name in self.named or not declaration.is_default(value):
                options[declaration.name] = value
        return options

    def without(self, *names: str) -> Self:
        """Return a copy in which the specified options are reset to their defaults."""
        cleared_options: dict[str, Any] = dict.fromkeys(names, None)
        remaining_names = tuple(name for name in self.named if name not in names)
        return replace(self, **cleared_options, named=remaining_names)

    def warn_of(self, names: Iterable[str], where: str) -> None:
        """Warn that these options are ignored, if they were given.

        `where` completes the warning, as in "--jobs is ignored with --cluster".
        """
        declarations = options_of(type(self))
        given_options = self.given_options()
        for name in names:
            if name in given_options:
                warn(f"{declarations[name].flag} is ignored {where}")

    def to_arguments(self) -> list[str]:
        """Return the equivalent command-line arguments, without options that only scripts have."""
        arguments = []
        if self.command != "run":  # the default command, which nobody types
            arguments.append(self.command)
        declarations = options_of(type(self))
        for name, value in self.given_options().items():
            if declarations[name].is_on_command_line:
                arguments.extend(declarations[name].to_arguments(value))
        return arguments

    def command_line(self) -> str:
        """Return the whole command that a user would type for this request."""
        return command(*self.to_arguments())

    def to_json(self) -> dict[str, Any]:
        """Return the given options as JSON values, which the constructor accepts as keywords."""
        declarations = options_of(type(self))
        options = self.given_options()
        return {name: declarations[name].to_json(value) for name, value in options.items()}

    def in_course(self) -> contextlib.AbstractContextManager[object]:
        """Return a context manager that activates the request's course, if it names one."""
        return using_course(self.course) if self.course else contextlib.nullcontext()


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class ProgramRequest(Request, RunOptions):
    """The base class of requests that run a program. It has all the options of a run."""

    what: ClassVar[str] = ""
    """A noun phrase for the command, as in "--load is for a single run, not for a search"."""
    helps: ClassVar[Mapping[str, str]] = {}
    """Replacement help texts, by name, for run options that mean something else in this command."""

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.file and self.exercises:
            raise UsageError("--file cannot be combined with --exercises")
        if self.sandbox and "replay" in self.given_options():  # Opening it may run the program.
            raise UsageError("--sandbox is for a new run: a recording says whether it needs that")
        program = self.program
        if program is not None and program.suffix == ".py" and program.is_file():
            # A Python file that is passed as `exercises` means the same as `file`.
            self._set("file", program)
            self._set("exercises", None)

        for name, declaration in options_of(type(self)).items():
            if self.command in declaration.not_for and name in self.given_options():
                raise UsageError(
                    f"{declaration.flag} is for a single run, not for {self.what or self.command}"
                )

    @property
    def program(self) -> Path | None:
        """The file or the folder of exercise files that the request names, or None."""
        path = self.file or self.exercises
        return anchor_path(path) if path else None

    def with_detected_lecture(self) -> Self:
        """If the request names a file but no lecture, return a copy with that file's lecture."""
        if self.lecture is not None or self.file is None:
            return self
        from emulators.commands.lecture_detection import detect_lecture  # slow to import

        return replace(self, lecture=detect_lecture(anchor_path(self.file)))

    def run_options(self) -> dict[str, Any]:
        """Return the values of the options that all commands share with `run`, by name."""
        return {name: getattr(self, name) for name in options_of(RunOptions)}
