"""Finds the work in a submission: the file to grade, or the reason why there is none.

Names and source can only tell which files may be the work. If several may, all of them are graded,
and `batch.versions` decides by their verdicts. If a wrong guess could cost a student points, the
entry is marked as undecided, so that a person looks at it.
"""

from __future__ import annotations

import contextlib
import textwrap
from collections.abc import Sequence
from dataclasses import replace
from pathlib import PurePosixPath

from emulators.support.base.phrases import listed
from emulators.teaching.classroom.batch.submitted_files import Entry, Unreadable
from emulators.teaching.classroom.downloads.archives import DownloadItem
from emulators.teaching.classroom.downloads.contents import SubmissionContents
from emulators.teaching.classroom.downloads.extraction import (
    HTML_SUFFIXES,
    MAX_NOTE_BYTES,
    extract_programs,
    find_files_quoting_code,
    find_link,
    is_blank,
    is_python,
)
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.downloads.hand_in import HandIn
from emulators.teaching.classroom.downloads.packaging import ProgramPackage, find_helpers
from emulators.teaching.classroom.downloads.programs import (
    ExerciseTemplate,
    LectureFit,
    SubmittedProgram,
    load_template,
)
from emulators.teaching.classroom.downloads.sources import extract_html_text

MAX_VERSIONS = 4
"""The number of files in one submission that we are willing to grade as rivals."""
_MAX_LISTED_OBSTACLES = 3
_MAX_LISTED_REJECTIONS = 5
_MAX_EXCERPT_LENGTH = 100
_DESCRIPTION_BY_SUFFIX = {
    **dict.fromkeys((".docx", ".doc"), "a Word document"),
    **dict.fromkeys((".odt", ".pages", ".rtf"), "a word processor document"),
    **dict.fromkeys((".png", ".jpg", ".jpeg", ".heic"), "a picture"),
    **dict.fromkeys((".mp4", ".mov", ".mkv", ".webm"), "a video"),
    **dict.fromkeys(HTML_SUFFIXES, "a web page"),
    ".pdf": "a PDF document",
    ".pyc": "compiled code, not source code",
}


def find_work(hand_in: HandIn, file: str, chosen: str = "") -> Entry:
    """Return the work to grade in a student's newest attempt.

    `file` is the name of the lecture's exercise file. `chosen` is the path of the student's file,
    if the instructor has picked one. An earlier attempt is graded only in that case, and is
    otherwise just pointed out if the newest one has no work.
    """
    name = make_portable(hand_in.student.submission)
    *earlier_attempts, newest_attempt = hand_in.attempts
    entry = _search_attempt(name, newest_attempt, file, chosen)
    if entry.files:
        return entry

    numbered_attempts = list(enumerate(earlier_attempts, start=1))
    for number, attempt in reversed(numbered_attempts):
        earlier_entry = _search_attempt(name, attempt, file, chosen)
        if not earlier_entry.files:
            continue
        if chosen:
            remark = f"{earlier_entry.file} of attempt {number} counted"
            return replace(earlier_entry, remark=remark)
        problem = f"the newest attempt: {entry.problem}; attempt {number} has {earlier_entry.file}"
        return replace(entry, problem=problem, undecided=True)
    return entry


def _search_attempt(
    submission_name: str, items: Sequence[DownloadItem], exercise_file: str, chosen_file: str
) -> Entry:
    """Return the work in the files of one attempt. `chosen_file` is the instructor's pick."""
    with contextlib.ExitStack() as exit_stack:
        contents = SubmissionContents(items, exit_stack)
        search = _WorkSearch(submission_name, contents, load_template(exercise_file))
        if chosen_file:
            return search.find_chosen_program(chosen_file)
        return search.find_best_program()


class _WorkSearch:
    """Searches the files of one attempt for the work.

    Programs are the files that hold Python. Candidates are the programs that fit the lecture.
    Versions are the distinct programs that the student has worked on, each of which gets graded.
    """

    def __init__(
        self, submission_name: str, contents: SubmissionContents, template: ExerciseTemplate
    ) -> None:
        self._submission_name = submission_name
        self._contents = contents
        self._template = template
        self._programs = list(extract_programs(contents, template))
        self._fits = {program.path: template.rate_fit(program) for program in self._programs}
        self._programs.sort(key=self._rank)

    def _rank(self, program: SubmittedProgram) -> tuple[int, ...]:
        """Return a sort key that is lower for a program that is more likely to be the work."""
        path = program.path
        is_outside_exercises = path.parent.name != "exercises"
        return self._fits[path], len(path.parts), is_outside_exercises

    def find_chosen_program(self, chosen_path: str) -> Entry:
        """Return the entry for the program whose path is `chosen_path`, or else ends with it."""
        matches = [program for program in self._programs if str(program.path) == chosen_path]
        if not matches:
            suffix = f"/{chosen_path}"
            matches = [program for program in self._programs if str(program.path).endswith(suffix)]
        if len(matches) == 1:
            [program] = matches
            return self._build_entry(program, remark=f"{program.path} counted")
        alternatives = _format_paths(matches or self._programs) or "none"
        return self._leave_undecided(
            f"the file {chosen_path} is not one of its programs: {alternatives}"
        )

    def find_best_program(self) -> Entry:
        """Return the program that fits best along with its rivals, or say why there is none."""
        candidates = self._select_by_fit(self._programs, LectureFit.SIMILAR_NAME_OR_DEVICES)
        template_copy = next(filter(self._is_untouched, candidates), None)
        edited_programs = [program for program in candidates if not self._is_untouched(program)]
        versions = self._select_versions(edited_programs)
        if template_copy and not versions:
            versions = self._select_versions(self._find_class_files_near(template_copy))

        if len(versions) > MAX_VERSIONS:
            return self._leave_undecided(
                f"{len(versions)} files may be the submission: {_format_paths(versions)}"
            )
        if versions:
            rejections = [
                f"{program.path} ({self._explain_rejection(program, versions)})"
                for program in candidates
                if program not in versions and not self._is_helper(program, versions)
            ]
            entry, *rivals = [self._build_entry(program) for program in versions]
            passed_over = tuple(rejections[:_MAX_LISTED_REJECTIONS])
            unread = tuple(self._contents.obstacles[:_MAX_LISTED_OBSTACLES])
            return replace(entry, rivals=tuple(rivals), passed_over=passed_over, unread=unread)

        if doubt := self._describe_ungradable_work(has_template=template_copy is not None):
            return self._leave_undecided(doubt)
        if template_copy:
            return self._build_template_entry(template_copy)
        return self._build_entry_without_candidates()

    # -- choosing among programs

    def _select_by_fit(
        self, programs: list[SubmittedProgram], worst_fit: LectureFit
    ) -> list[SubmittedProgram]:
        return [program for program in programs if self._fits[program.path] <= worst_fit]

    def _is_untouched(self, program: SubmittedProgram) -> bool:
        """Return whether a program is the template, apart from comments and the like."""
        return program.fingerprint == self._template.fingerprint

    def _find_class_files_near(self, template_copy: SubmittedProgram) -> list[SubmittedProgram]:
        """Return the unrecognized programs that define a class, beside or above the template.

        If the template is untouched, any of them may be what the student has written.
        """
        return [
            program
            for program in self._programs
            if program.path.parent in template_copy.path.parents
            and self._fits[program.path] is LectureFit.ANY_PYTHON
            and program.classes
        ]

    def _select_versions(self, programs: list[SubmittedProgram]) -> list[SubmittedProgram]:
        """Return the distinct versions of the work among `programs`, keeping their order.

        This drops earlier uploads, poor fits if there are too many programs, helper modules, and
        duplicates. A step that would drop every program is skipped.
        """
        if latest_uploads := [program for program in programs if not program.is_old]:
            programs = latest_uploads
        good_fits = self._select_by_fit(programs, LectureFit.SIMILAR_NAME_AND_DEVICES)
        if good_fits and len(programs) > MAX_VERSIONS:
            programs = good_fits
        main_programs = [program for program in programs if not self._is_helper(program, programs)]
        if main_programs:
            programs = main_programs

        programs_by_code: dict[object, SubmittedProgram] = {}
        for program in programs:
            helpers = find_helpers(program, self._programs)
            helper_fingerprints = tuple(helper.fingerprint for _, helper in helpers)
            programs_by_code.setdefault((program.fingerprint, helper_fingerprints), program)
        return list(programs_by_code.values())

    def _is_helper(self, module: SubmittedProgram, programs: list[SubmittedProgram]) -> bool:
        """Return whether one of `programs` imports `module`, and fits the lecture no worse."""
        for importer in self._select_by_fit(programs, self._fits[module.path]):
            if any(helper is module for _, helper in find_helpers(importer, self._programs)):
                return True
        return False

    # -- entries

    def _explain_rejection(
        self, program: SubmittedProgram, versions: list[SubmittedProgram]
    ) -> str:
        if self._is_untouched(program):
            return "the untouched template"
        if program.is_old:
            return "an earlier upload"
        if any(program.fingerprint == version.fingerprint for version in versions):
            return "a copy"
        return "no class of this lecture"

    def _build_entry(self, program: SubmittedProgram, remark: str = "") -> Entry:
        """Return the entry that grades a program, packaged with its helpers and data.

        `remark` is a note for the instructor on why this program was chosen. With a remark, the
        choice is never marked as a guess.
        """
        package = ProgramPackage(program, self._programs, self._contents, self._template)
        notes = [remark] if remark else []
        notes += self._contents.obstacles[:_MAX_LISTED_OBSTACLES]
        notes += package.describe_changes()

        exercise_file = self._template.path.name
        fit = self._fits[program.path]
        has_alternatives = any(
            self._fits[other.path] is not LectureFit.UNRELATED
            for other in self._programs
            if other not in package.programs
        )
        is_obvious_choice = fit is LectureFit.SAME_NAME and not has_alternatives
        return Entry(
            self._submission_name,
            tuple(sorted(package.files.items())),
            remark="; ".join(notes),
            file=str(program.path),
            taken_for="" if program.path.name == exercise_file else exercise_file,
            claim=self._rank(program),
            is_extract=not (is_obvious_choice and package.is_as_handed_in()),
            # A higher value is a worse fit.
            is_guess=fit >= LectureFit.SIMILAR_NAME_OR_DEVICES and not remark,
        )

    def _build_template_entry(self, template_copy: SubmittedProgram) -> Entry:
        """Return the entry that grades the untouched template, with a remark on files beside it."""
        template_path = template_copy.path
        siblings = [path for path in self._contents.files if path.parent == template_path.parent]
        other_files = [
            path
            for path in siblings
            if path != template_path and self._fits.get(path) is not LectureFit.UNRELATED
        ]
        # In the course's own folder of exercises, other files are to be expected.
        if not other_files or template_path.parent.name == "exercises":
            return self._build_entry(template_copy)
        remark = f"{template_path} is the untouched template; other files: {listed(other_files)}"
        return self._build_entry(template_copy, remark)

    def _build_entry_without_candidates(self) -> Entry:
        """Return the entry for an attempt in which no program looks like one for this lecture."""
        exercise_file = self._template.path.name
        for path in self._contents.files:
            if path.name == exercise_file:
                return Entry(self._submission_name, problem=self._describe_non_program(path))

        if len(self._programs) == 1:
            [program] = self._programs
            if self._fits[program.path] is LectureFit.ANY_PYTHON:
                return self._build_entry(program)
        if self._programs:
            paths = _format_paths(self._programs)
            return self._leave_undecided(
                f"it has no file {exercise_file}, nor a class of this lecture: {paths}"
            )

        descriptions = [self._describe_non_program(path) for path in self._contents.files]
        details = listed(descriptions) if descriptions else "it has no files"
        return Entry(self._submission_name, problem=f"it has no file {exercise_file}: {details}")

    def _leave_undecided(self, problem: str) -> Entry:
        return Entry(self._submission_name, problem=problem, undecided=True)

    # -- explanations

    def _describe_ungradable_work(self, has_template: bool) -> str | None:
        """Return why the attempt may contain work that we cannot grade, or None if it does not.

        `has_template` tells whether the attempt contains the untouched template.
        """
        obstacles = self._contents.obstacles + self._contents.doubts
        if obstacles:
            return "; ".join(obstacles[:_MAX_LISTED_OBSTACLES])
        quoting_file = next(find_files_quoting_code(self._contents, self._template), None)
        if quoting_file is not None:
            exercise_file = self._template.path.name
            finding = "the untouched template" if has_template else f"no file {exercise_file}"
            kind = _DESCRIPTION_BY_SUFFIX.get(quoting_file.suffix.lower())
            subject = f"{quoting_file}, {kind}," if kind else str(quoting_file)
            return f"it has {finding}, but {subject} has Python in it"
        if link := find_link(self._contents):
            return f"it has no program, only a link: {link}"
        return None

    def _describe_non_program(self, path: PurePosixPath) -> str:
        """Return a sentence that says what a file is, if it is not a program."""
        suffix = path.suffix.lower()
        if self._contents.files[path].size < MAX_NOTE_BYTES:
            with contextlib.suppress(Unreadable):
                content = self._contents.read(path)
                if is_blank(content):
                    return f"{path} is empty"
                if suffix in HTML_SUFFIXES:
                    text = extract_html_text(content).decode()
                    excerpt = textwrap.shorten(text, _MAX_EXCERPT_LENGTH, placeholder=" …")
                    return f"{path} is typed text without a program: “{excerpt}”"
        fallback = "not text, despite its name" if is_python(path) else "not a Python file"
        return f"{path} is {_DESCRIPTION_BY_SUFFIX.get(suffix, fallback)}"


def _format_paths(programs: list[SubmittedProgram]) -> str:
    return listed(program.path for program in programs)
