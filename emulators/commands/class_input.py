"""Input of `grade --submissions`: the download, the decisions and the sheet, read and checked."""

from __future__ import annotations

import contextlib
from collections.abc import Callable
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from typing import TypeVar

from emulators.base.errors import UsageError
from emulators.base.phrases import replace_unprintable
from emulators.base.usage_error import warn
from emulators.bootstrap.file_locations import format_command_line
from emulators.commands.grade_request import ClassRequest
from emulators.course.catalog import current_course
from emulators.grading.cases.suites import load_cases
from emulators.grading.downloads.download import read_download
from emulators.grading.gradebook.decisions import (
    Decisions,
    describe_mismatch,
    find_decision_files,
    find_students,
    read_decisions,
)
from emulators.grading.gradebook.paths import choose_paths
from emulators.grading.gradebook.table import check_gradebook, is_workbook
from emulators.grading.gradebook.written_files import WrittenFiles, list_copies
from emulators.grading.sheets import GradeSheet, check_feedback, read_sheet
from emulators.grading.sheets.filling import list_default_targets

Value = TypeVar("Value")


class ClassInput:
    """The download, the decisions and the sheet that the options name, and where the output goes.

    Making it raises one `UsageError` for all mistakes. The files of the download can be read until
    `opened` is closed. `cases` have their weights; `again` are submissions; `own_files` are those
    of the instructor. Every file is written within `written.replacing`.
    """

    def __init__(
        self,
        options: ClassRequest,
        opened: contextlib.ExitStack,
        tell: Callable[[str], object] = print,
    ) -> None:
        self._options, self._tell = options, tell
        self._questions: list[str] = []
        self._suite = load_cases(options.lecture, warns=True)
        self.places = choose_paths(options.lecture, self._suite, options.gradebook, options.results)
        self.decisions_file: Path = options.decisions or self.places.decisions
        self.written = WrittenFiles(self.places.results, self.places.overview)
        self.filled: Path | None = options.to
        filled = (
            [options.to] if options.to or not options.fill else list_default_targets(options.fill)
        )
        named = filter(None, (options.fill, *filled, options.feedback, options.decisions))
        self.own_files: tuple[Path, ...] = (*vars(self.places).values(), *named)
        self.own_files += tuple(copy for file in self.own_files for copy in list_copies(file))
        self.download = read_download(options.download, opened, self.own_files)
        self._students = [hand_in.student for hand_in in self.download.hand_ins]
        self.sheet = self._asking(partial(self._read_sheet, options.fill)) if options.fill else None
        self._asking(self._check_files)
        self.again = self._asking(self._named_again) or set()
        self.decisions = self._asking(self._read_decisions) or Decisions()
        self.cases = self.decisions.apply_weights(self._suite)
        if feedback := options.feedback:
            self._asking(lambda: check_feedback(feedback, self.download.system))
        if self._questions:
            raise UsageError(". Also, ".join(self._questions))

    def say(self, *lines: str) -> None:
        """Tell the lines that are not empty; students' text in them cannot steer a terminal."""
        for line in filter(None, lines):
            self._tell(replace_unprintable(line))

    def _asking(self, read: Callable[[], Value]) -> Value | None:
        try:
            return read()
        except UsageError as error:
            self._questions.append(str(error))
            return None

    def _check_files(self) -> None:
        options, places = self._options, self.places
        read = {"--submissions": options.submissions, "--fill": options.fill}
        written = {
            "--feedback": options.feedback,
            "--to": self.filled,
            "--gradebook": places.gradebook,
            "the class overview": places.overview,
        }
        seen: dict[Path, str] = {}
        for what, path in {**read, "the decisions": self.decisions_file, **written}.items():
            if path and (other := seen.setdefault(path.resolve(), what)) != what:
                raise UsageError(f"{other} and {what} are both {path}: choose a different name")
            if path and what in written and path.is_dir():
                raise UsageError(f"{what}: {path} is a folder")
        check_gradebook(places.gradebook)
        if is_workbook(self.places.gradebook):
            find_spec("openpyxl")  # installs it now, and not after an hour of grading

    def _named_again(self) -> set[str]:
        found = {name: find_students(name, self._students) for name in self._options.again or ()}
        if unknown := [
            describe_mismatch(name, [], self._students) for name in found if not found[name]
        ]:
            raise UsageError(f"--again: {'; '.join(unknown)}")
        return {student.submission for students in found.values() for student in students}

    def _read_decisions(self) -> Decisions:
        file, lecture = self.decisions_file, self._options.lecture
        if not (self._options.decisions or file.exists()):
            for other in find_decision_files(file, lecture):
                option = format_command_line(["--decisions", other])
                warn(f"the decisions in {other} are not used; to use them, add {option}")
            return Decisions()
        return read_decisions(file, lecture, self._suite, self._students)

    def _read_sheet(self, file: Path) -> GradeSheet:
        options = self._options
        columns = (options.grade_column or "", options.comment_column or "")
        title = current_course()[options.lecture].title
        sheet = read_sheet(file, *columns, title, self._students)
        self.filled = self.filled or sheet.default_target
        sheet.check(self.filled, options.scale)
        return sheet
