"""Requests: the options of one command, checked and converted."""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import command
from emulators.course.catalog import using_course
from emulators.options import values
from emulators.options.declaration import PathOption, option, options_of
from emulators.options.run_options import PROGRAM_GROUP, RunOptions
from emulators.options.values import BadValue

if TYPE_CHECKING:
    from typing_extensions import Self


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class Request:
    """Base class of requests. A field is an `option`, and takes a value or its text.

    Making one raises `UsageError` for a wrong value. `named` are options that count as given even
    with their default.
    """

    command: ClassVar[str] = ""
    """The name of its command."""

    course: PathOption = option(None, "the folder of the course", values.path, flags="")
    named: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        for name, known in options_of(type(self)).items():
            if (value := getattr(self, name)) is None:
                self._set(name, known.default)
            elif not known.is_default(value):
                try:
                    self._set(name, known.parse(value))
                except BadValue as error:
                    raise BadValue(f"argument {known.flag}: {error}") from None

    def __repr__(self) -> str:
        given = ", ".join(f"{name}={value!r}" for name, value in self.given_options().items())
        return f"{type(self).__name__}({given})"

    def _set(self, name: str, value: object) -> None:
        object.__setattr__(self, name, value)

    def given_options(self) -> dict[str, Any]:
        """Return the options that are given, by their names; first those that say what runs."""
        known = sorted(
            options_of(type(self)).values(), key=lambda known: known.group != PROGRAM_GROUP
        )
        return {
            option.name: value
            for option in known
            if (value := getattr(self, option.name)) is not None
            and (option.name in self.named or not option.is_default(value))
        }

    def without(self, *names: str) -> Self:
        """Return the same request with some options at their defaults."""
        defaults: dict[str, Any] = dict.fromkeys(names)
        return replace(self, **defaults, named=tuple({*self.named} - {*names}))

    def warn_of(self, names: Iterable[str], where: str) -> None:
        """Warn of each of some options that is given, because it has no effect `where`."""
        for name in filter(self.given_options().__contains__, names):
            warn(f"{options_of(type(self))[name].flag} is ignored {where}")

    def to_arguments(self) -> list[str]:
        """Return the command line that means the same, to show it to a person."""
        known, name = options_of(type(self)), [self.command] * (self.command != "run")
        typed = (pair for pair in self.given_options().items() if known[pair[0]].is_on_command_line)
        return [*name, *(word for name, value in typed for word in known[name].to_arguments(value))]

    def command_line(self) -> str:
        """Return what a person types for this request."""
        return command(*self.to_arguments())

    def to_json(self) -> dict[str, Any]:
        """Return its options as values of JSON, from which the same request can be made."""
        known = options_of(type(self))
        return {name: known[name].to_json(value) for name, value in self.given_options().items()}

    def in_course(self) -> contextlib.AbstractContextManager[object]:
        """Return a context manager in which its course is the current one."""
        return using_course(self.course) if self.course else contextlib.nullcontext()


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class ProgramRequest(Request, RunOptions):
    """Base class of the requests of commands that run a program: it has all options of a run."""

    what: ClassVar[str] = ""
    """What the command does, as in ``--load is for one run, not for a search``."""
    helps: ClassVar[Mapping[str, str]] = {}
    """By the name of an option of a run: its help, if it has another meaning in this command."""

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.file and self.exercises:
            raise UsageError("--file cannot be combined with --exercises")
        if (program := self.program) and program.suffix == ".py" and program.is_file():
            self._set("file", program)
            self._set("exercises", None)
        for name, known in options_of(type(self)).items():
            if self.command in known.not_for and name in self.given_options():
                raise UsageError(
                    f"{known.flag} is for a single run, not for {self.what or self.command}"
                )

    @property
    def program(self) -> Path | None:
        """The file or the folder of exercise files that is given."""
        given = self.file or self.exercises
        return Path(given) if given else None

    def with_detected_lecture(self) -> Self:
        """Return the request with the lecture that its `file` belongs to, unless it names one."""
        if self.lecture is not None or self.file is None:
            return self
        from emulators.commands.lecture_detection import detect_lecture  # slow to import

        return replace(self, lecture=detect_lecture(Path(self.file)))

    def run_options(self) -> dict[str, Any]:
        """Return the options of a run that it has, by their names."""
        return {name: getattr(self, name) for name in options_of(RunOptions)}
