"""Finds the work in a submission: the file to grade, or why there is none.

Names and source only tell which files may be the work. Where several may, all are graded, and
batch/versions.py decides by their verdicts.
"""

from __future__ import annotations

import contextlib
import textwrap
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from pathlib import PurePosixPath

from emulators.base.phrases import listed
from emulators.grading.batch.submitted_files import Entry, Unreadable
from emulators.grading.downloads.archives import Item
from emulators.grading.downloads.companions import (
    helpers_of,
    in_place_of,
    is_for_people,
    paths_beside,
    renamed_data,
)
from emulators.grading.downloads.contents import Contents
from emulators.grading.downloads.extraction import (
    PAGES,
    SHORT,
    is_blank,
    is_python,
    link_in,
    programs_in,
    quoting_files,
)
from emulators.grading.downloads.file_names import portable
from emulators.grading.downloads.hand_in import HandIn
from emulators.grading.downloads.programs import Fit, Program, Template, template_named
from emulators.grading.downloads.renaming import with_portable_names
from emulators.grading.downloads.sources import of_page, parsed

MOST_VERSIONS = 4
_KINDS = {
    **dict.fromkeys((".docx", ".doc"), "a Word document"),
    **dict.fromkeys((".odt", ".pages", ".rtf"), "a word processor document"),
    **dict.fromkeys((".png", ".jpg", ".jpeg", ".heic"), "a picture"),
    **dict.fromkeys((".mp4", ".mov", ".mkv", ".webm"), "a video"),
    **dict.fromkeys(PAGES, "a web page"),
    ".pdf": "a PDF document",
    ".pyc": "compiled code, not source code",
}


def work_of(hand_in: HandIn, file: str, chosen: str = "") -> Entry:
    """Return what is to be graded of a student's newest attempt.

    `file` is the name of the lecture's exercise file; `chosen` is one that a person has named.
    The name of the entry is that of the student's files among the results.
    """
    name = portable(hand_in.student.submission)
    *earlier, newest = hand_in.attempts
    entry = _work_in(name, newest, file, chosen)
    if entry.files:
        return entry
    for number, attempt in reversed(list(enumerate(earlier, start=1))):
        before = _work_in(name, attempt, file, chosen)
        if before.files and chosen:
            return replace(before, remark=f"{before.file} of attempt {number} counted")
        if before.files:
            problem = f"{entry.problem}; attempt {number} has {before.file}"
            return replace(entry, problem=f"the newest attempt: {problem}", undecided=True)
    return entry


def _work_in(name: str, items: Sequence[Item], file: str, chosen: str) -> Entry:
    with contextlib.ExitStack() as opened:
        search = _Search(name, Contents(items, opened), template_named(file))
        return search.named(chosen) if chosen else search.best()


class _Search:
    """Search for the work among the files of one attempt."""

    def __init__(self, name: str, contents: Contents, template: Template) -> None:
        self._name, self._contents, self._template = name, contents, template
        self._programs = list(programs_in(contents, template))
        self._fits = {program.path: template.fit(program) for program in self._programs}
        self._programs.sort(key=self._rank)

    def _rank(self, program: Program) -> tuple[int, ...]:
        """Return a value that is lower for a file with a better claim by its name and place."""
        path = program.path
        return self._fits[path], len(path.parts), path.parent.name != "exercises"

    def named(self, chosen: str) -> Entry:
        """Return the program that a person has named, by its path or the end of that."""
        exact = [program for program in self._programs if str(program.path) == chosen]
        found = exact or [
            program for program in self._programs if str(program.path).endswith(f"/{chosen}")
        ]
        if len(found) == 1:
            return self._entry(found[0], f"{found[0].path} counted")
        there = listed(program.path for program in found or self._programs) or "none"
        return self._undecided(f"the file {chosen} is not one of its programs: {there}")

    def best(self) -> Entry:
        """Return the program that fits best, with its rivals; or else why there is none."""
        fitting = [program for program in self._programs if self._fits[program.path] <= Fit.PERHAPS]
        untouched = [program for program in fitting if program.shape == self._template.shape]
        versions = self._versions([program for program in fitting if program not in untouched])
        if untouched and not versions:  # any other class near it may be what was written
            near = (
                program
                for program in self._programs
                if program.path.parent in untouched[0].path.parents
            )
            others = [
                program
                for program in near
                if self._fits[program.path] is Fit.PYTHON and program.classes
            ]
            versions = self._versions(others)
        if len(versions) > MOST_VERSIONS:
            paths = listed(program.path for program in versions)
            return self._undecided(f"{len(versions)} files may be the submission: {paths}")
        if versions:
            losers = [
                program
                for program in fitting
                if program not in versions and not self._helps(program, versions)
            ]
            left = [f"{program.path} ({self._why_not(program, versions)})" for program in losers]
            first, *rivals = (self._entry(program) for program in versions)
            return replace(first, rivals=tuple(rivals), passed_over=tuple(left[:5]))
        if self._contents.obstacles:
            return self._undecided("; ".join(self._contents.obstacles[:3]))
        for path in quoting_files(self._contents, self._template):
            has = "the untouched template" if untouched else f"no file {self._template.path.name}"
            return self._undecided(f"it has {has}, but {_kind_of(path)} has Python in it")
        if link := link_in(self._contents):
            return self._undecided(f"it has no program, only a link: {link}")
        return self._untouched(untouched[0]) if untouched else self._without_work()

    def _versions(self, programs: list[Program]) -> list[Program]:
        """Return the programs of which each may be the work, the best claim first."""
        programs = [program for program in programs if not program.is_old] or programs
        if len(programs) > MOST_VERSIONS:
            programs = [
                program for program in programs if self._fits[program.path] <= Fit.LIKE
            ] or programs
        mains = [program for program in programs if not self._helps(program, programs)]
        different: dict[object, Program] = {}
        for program in mains or programs:
            helpers = tuple(helper.shape for _, helper in helpers_of(program, self._programs))
            different.setdefault((program.shape, helpers), program)
        return list(different.values())

    def _helps(self, helper: Program, programs: list[Program]) -> bool:
        """Return whether a program imports this one, and fits at least as well."""
        return any(
            self._fits[program.path] <= self._fits[helper.path]
            and any(other is helper for _, other in helpers_of(program, self._programs))
            for program in programs
        )

    def _why_not(self, program: Program, versions: list[Program]) -> str:
        shapes = {version.shape for version in versions}
        if program.shape == self._template.shape:
            return "the untouched template"
        if program.is_old:
            return "an earlier upload"
        return "a copy" if program.shape in shapes else "no class of this lecture"

    def _entry(self, program: Program, remark: str = "") -> Entry:
        file, contents = self._template.path.name, self._contents
        helpers = dict(helpers_of(program, self._programs))
        paths = paths_beside(program, contents)
        taken = renamed_data(paths, [program, *helpers.values()], contents)
        files = {name: contents.read(path) for name, path in (paths | taken).items()}
        files |= {name: helper.source for name, helper in helpers.items()}
        taken |= {name: helper.path for name, helper in helpers.items()}
        if program.path.suffix == ".py":
            files[program.path.name] = program.source
        files, renamed = with_portable_names(in_place_of(self._template, program, files))
        remarks = [
            remark,
            *contents.obstacles[:3],
            *(
                f"{path} was treated as {name}"
                for name, path in taken.items()
                if contents.place(path) != contents.place(program.path).parent / name
            ),
            *map(_left_out, (program, *helpers.values())),
            f"renamed, since Windows does not allow it: {listed(renamed)}" * bool(renamed),
        ]
        return Entry(
            self._name,
            tuple(sorted(files.items())),
            remark="; ".join(filter(None, remarks)),
            file=str(program.path),
            taken_for="" if program.path.name == file else file,
            claim=self._rank(program),
            is_extract=not self._is_as_handed_in(program, files, helpers.values()),
            is_guess=self._fits[program.path] >= Fit.PERHAPS and not remark,
        )

    def _is_as_handed_in(
        self, program: Program, files: Mapping[str, bytes], helpers: Collection[Program]
    ) -> bool:
        """Return whether nothing that was chosen, changed or left out can keep work from loading.

        If not, and it does not load, it needs a look: batch/versions.py.
        """
        contents, home = self._contents, program.path.parent
        is_same = contents.origin(program.path) == program.path and (
            files[self._template.path.name] == contents.read(program.path)
        )
        unused = (other for other in self._programs if other not in (program, *helpers))
        was_chosen = any(self._fits[other.path] is not Fit.NONE for other in unused)
        if self._fits[program.path] is not Fit.NAME or not is_same or was_chosen:
            return False
        if parsed(program.source) is None:  # whatever is around it
            return True
        handed_in = {path for path in contents.files if not is_for_people(path)}
        return (
            contents.is_plain
            and not contents.obstacles
            and handed_in == {home / name for name in files}
            and all(contents.read(home / name) == content for name, content in files.items())
        )

    def _undecided(self, problem: str) -> Entry:
        return Entry(self._name, problem=problem, undecided=True)

    def _untouched(self, template: Program) -> Entry:
        """Return the template, to be graded; the note names it if other files could be the work."""
        paths = [path for path in self._contents.files if self._fits.get(path) is not Fit.NONE]
        others = listed(
            path for path in paths if path != template.path and path.parent == template.path.parent
        )
        is_alone = not others or template.path.parent.name == "exercises"
        remark = f"{template.path} is the untouched template; other files: {others}"
        return self._entry(template, "" if is_alone else remark)

    def _without_work(self) -> Entry:
        file = self._template.path.name
        for path in (path for path in self._contents.files if path.name == file):
            return Entry(self._name, problem=self._described(path))
        if len(self._programs) == 1 and self._fits[self._programs[0].path] is Fit.PYTHON:
            return self._entry(self._programs[0])
        if self._programs:
            paths = listed(program.path for program in self._programs)
            return self._undecided(f"it has no file {file}, nor a class of this lecture: {paths}")
        files = listed(self._described(path) for path in self._contents.files)
        return Entry(self._name, problem=f"it has no file {file}: {files or 'it has no files'}")

    def _described(self, path: PurePosixPath) -> str:
        """Return in words why a file is no program."""
        with contextlib.suppress(Unreadable):
            is_short = self._contents.files[path].size < SHORT
            content = self._contents.read(path) if is_short else b"long"
            if is_blank(content):
                return f"{path} is empty"
            if is_short and path.suffix.lower() in PAGES:
                words = textwrap.shorten(of_page(content).decode(), 100, placeholder=" …")
                return f"{path} is typed text without a program: “{words}”"
        unknown = "not text, despite its name" if is_python(path) else "not a Python file"
        return f"{path} is {_KINDS.get(path.suffix.lower(), unknown)}"


def _left_out(program: Program) -> str:
    """Return in words which statements of a notebook are not run, or an empty text."""
    lines = (textwrap.shorten(line, 40, placeholder=" …") for line in program.left_out[:3])
    more = f" and {len(program.left_out) - 3} more" * (len(program.left_out) > 3)
    quoted = ", ".join(f"`{line}`" for line in lines)
    return quoted and f"left out of {program.path}: {quoted}{more}"


def _kind_of(path: PurePosixPath) -> str:
    kind = _KINDS.get(path.suffix.lower())
    return f"{path}, {kind}," if kind else str(path)
