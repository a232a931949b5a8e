"""Reads and validates the input of `grade --submissions` before any grading starts.

The input is the download of submissions, the instructor's decisions, the sheets of marks, and
optionally a grade sheet to fill in. Grading a class can take an hour, so every mistake should be
found here.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterator
from importlib.util import find_spec
from pathlib import Path

from emulators.commands.grade_request import ClassRequest
from emulators.execution.course.catalog import current_course
from emulators.execution.course.declared_names import check_declared_names
from emulators.support.base.errors import UsageError
from emulators.support.base.file_copies import list_copies
from emulators.support.base.phrases import replace_unprintable
from emulators.support.bootstrap.file_locations import format_command_line
from emulators.teaching.classroom.downloads.download import read_download
from emulators.teaching.classroom.gradebook.decisions import (
    Decisions,
    find_decision_files,
    read_decisions,
)
from emulators.teaching.classroom.gradebook.marks import MarkSheets
from emulators.teaching.classroom.gradebook.ownership import (
    Owner,
    check_same_class,
    lock_results,
    read_owner,
    write_owner,
)
from emulators.teaching.classroom.gradebook.paths import choose_paths
from emulators.teaching.classroom.gradebook.roster import Roster
from emulators.teaching.classroom.gradebook.table import (
    check_gradebook,
    is_workbook,
    match_rows,
    read_gradebook,
)
from emulators.teaching.classroom.gradebook.written_files import WrittenFiles
from emulators.teaching.classroom.sheets import GradeSheet, check_feedback, read_sheet
from emulators.teaching.classroom.sheets.filling import list_default_targets
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.cases.hidden_summary import read_hidden_cases
from emulators.teaching.grading.cases.suites import load_cases, load_hand_marked_tasks
from emulators.teaching.grading.grades import SheetScale


class ClassInput:
    """Everything that is needed to grade a class, and the locations of the output files.

    The constructor raises a single `UsageError` that lists all mistakes in the input. The submitted
    files remain readable, and the folder of results locked, until the stack `opened` is closed.
    `tell` shows a line to the user.
    """

    def __init__(
        self,
        options: ClassRequest,
        opened: contextlib.ExitStack,
        tell: Callable[[str], object] = print,
    ) -> None:
        self._request = options
        self._tell = tell
        self._suite = load_cases(options.lecture, warns=True)
        self.hand_marked = load_hand_marked_tasks(options.lecture)
        """The points of each task that is marked by hand."""
        hidden = read_hidden_cases(options.lecture)
        if hidden.cases:
            raise UsageError(
                f"a handout for students cannot grade a class, since {hidden}: use your course, "
                "or a handout that was written with --with-hidden-cases"
            )
        check_declared_names(options.lecture, is_instructor=True)  # also without a solution
        self.paths = choose_paths(options.lecture, self._suite, options.gradebook, options.results)
        self.decisions_file: Path = options.decisions or self.paths.decisions
        self.written_files = WrittenFiles(self.paths.results, self.paths.overview)
        """Guards every write, so that a file that somebody has edited is backed up first."""
        self.instructor_files = self._list_instructor_files()
        self.download = read_download(options.download, opened, self.instructor_files)
        self._students = [hand_in.student for hand_in in self.download.hand_ins]
        self.check_ownership()

        self.sheet: GradeSheet | None = None
        self.filled_sheet_path: Path | None = options.to
        self.scale: SheetScale | None = None
        self.roster = Roster(self._students)
        self.submissions_to_regrade: set[str] = set()
        self.decisions = Decisions()
        self._read_optional_input()
        self.mark_sheets = MarkSheets(
            self.paths.marks, self.hand_marked, self.roster, self.decisions
        )

        # Only valid input leaves a trace, but another command may have been quicker meanwhile.
        opened.enter_context(lock_results(self.paths.results))
        self.check_ownership()
        submissions = [student.submission for student in self._students]
        owner = Owner(options.lecture, submissions, str(options.download), str(self.decisions_file))
        write_owner(self.paths.results, owner)

    def check_ownership(self) -> None:
        """Raise `UsageError` if the gradebook or the results belong to another grading by now."""
        request = self._request
        paths = choose_paths(request.lecture, self._suite, request.gradebook, request.results)
        if paths != self.paths:
            raise UsageError(
                f"another command has just taken {self.paths.gradebook}: run this one again"
            )
        is_named = request.gradebook is not None
        check_same_class(paths, request.download, self.download.hand_ins, is_named)

    @property
    def cases(self) -> list[Case]:
        """The test cases, with the weights that the instructor has decided on."""
        return self.decisions.apply_weights(self._suite)

    def show(self, *lines: str) -> None:
        """Show the non-empty lines, made safe for a terminal, since they may quote students."""
        for line in lines:
            if line:
                self._tell(replace_unprintable(line))

    def _list_instructor_files(self) -> tuple[Path, ...]:
        """Return the instructor's files and their backups, which are never part of a submission."""
        request = self._request
        files: list[Path] = list(vars(self.paths).values())
        optional_files = (request.fill, request.to, request.feedback, request.decisions)
        files += [file for file in optional_files if file]
        if request.fill and not request.to:
            files += list_default_targets(request.fill)
        backups: list[Path] = []
        for file in files:
            backups.extend(list_copies(file))
        return (*files, *backups)

    def _read_optional_input(self) -> None:
        """Read the sheet, ``--again`` and the decisions, and raise one error for all mistakes."""
        request = self._request
        errors: list[str] = []

        @contextlib.contextmanager
        def collect_error() -> Iterator[None]:
            try:
                yield
            except UsageError as error:
                errors.append(str(error))

        if request.fill:
            with collect_error():
                self.sheet = self._read_sheet(request.fill)
                self.roster = Roster(self._students, self.sheet.layout)
        with collect_error():
            self._check_paths()
        with collect_error():
            self.submissions_to_regrade = self._find_submissions_to_regrade()
        with collect_error():
            self.decisions = self._read_decisions()
            if self.sheet is not None:  # The maximum depends on the weights in the decisions.
                self.scale = self.sheet.get_scale(self._choose_scale_factor(self.sheet))
        if request.feedback:
            with collect_error():
                check_feedback(request.feedback, self.download.system)
        if errors:
            raise UsageError(". Also, ".join(errors))

    def _read_sheet(self, file: Path) -> GradeSheet:
        """Read the grade sheet, and choose the path of its filled copy unless ``--to`` names it."""
        request = self._request
        title = current_course()[request.lecture].title
        sheet = read_sheet(
            file, request.grade_column, request.comment_column, title, self._students
        )
        if self.filled_sheet_path is None:
            self.filled_sheet_path = sheet.default_target
        sheet.check_target(self.filled_sheet_path)
        return sheet

    def _choose_scale_factor(self, sheet: GradeSheet) -> float:
        request = self._request
        max_points = sum(case.points for case in self.cases if not case.bonus)
        max_points += sum(self.hand_marked.values())
        max_bonus = sum(case.points for case in self.cases if case.bonus)
        is_answered = request.scale or request.no_scale
        return sheet.choose_factor(max_points, max_bonus, request.scale if is_answered else None)

    def _check_paths(self) -> None:
        """Raise `UsageError` if a path has two roles, or if an output file cannot be written."""
        inputs = {
            "--submissions": self._request.submissions,
            "--fill": self._request.fill,
            "the decisions": self.decisions_file,
        }
        outputs = {
            "--feedback": self._request.feedback,
            "--to": self.filled_sheet_path,
            "--gradebook": self.paths.gradebook,
            "the class overview": self.paths.overview,
        }
        role_by_path: dict[Path, str] = {}
        for role, path in (inputs | outputs).items():
            if path is None:
                continue
            real_path = path.resolve()
            if real_path in role_by_path:
                raise UsageError(
                    f"{role_by_path[real_path]} and {role} are both {path}: choose a different name"
                )
            role_by_path[real_path] = role
            if role in outputs and path.is_dir():
                raise UsageError(f"{role}: {path} is a folder")
        check_gradebook(self.paths.gradebook)
        if is_workbook(self.paths.gradebook):
            find_spec("openpyxl")  # installs it now, and not after an hour of grading

    def _find_submissions_to_regrade(self) -> set[str]:
        """Return the submissions of the students whom ``--again`` names. Raises `UsageError`."""
        submissions: set[str] = set()
        errors = []
        for name in dict.fromkeys(self._request.again):
            matches = self.roster.find_work(name)
            if not matches:
                errors.append(self.roster.describe_mismatch(name))
            elif not any(map(self.roster.has_handed_in, matches)):
                errors.append(f"there is no submission from {name}")
            submissions.update(matches)
        if errors:
            raise UsageError(f"--again: {'; '.join(errors)}")
        return submissions

    def _read_decisions(self) -> Decisions:
        """Read the decisions. Raises `UsageError` if others for this class would be left out."""
        file = self.decisions_file
        lecture = self._request.lecture
        if not self._request.decisions and (unused_file := self._find_unused_decisions()):
            own_option = format_command_line(["--decisions", file])
            raise UsageError(
                f"the decisions in {unused_file} would be left out: add "
                f"{format_command_line(['--decisions', unused_file])}, or {own_option} with a file "
                f"that starts with the line lecture = {lecture}"
            )
        if self._request.decisions or file.exists():
            old_rows = match_rows(read_gradebook(self.paths.gradebook), self.roster.students)
            decided = {
                name: row.get("decision", "") for name, row in old_rows.by_submission.items()
            }
            return read_decisions(
                file, lecture, self._suite, self.roster, decided, has_marks=bool(self.hand_marked)
            )
        return Decisions()

    def _find_unused_decisions(self) -> Path | None:
        """Return a file other than the default one that the instructor may mean for this class."""
        default_file = self.decisions_file
        owner = read_owner(self.paths.results)
        if owner and Path(owner.decisions) != default_file.resolve():
            last_file = Path(owner.decisions)
            if last_file.is_file():
                return last_file
        if default_file.exists():
            return None
        for file in find_decision_files(default_file, self._request.lecture, self.roster):
            other_owner = read_owner(file.with_suffix(".results"))
            if (
                other_owner is None
                or Path(other_owner.download) == self._request.download.resolve()
            ):
                return file
        return None
