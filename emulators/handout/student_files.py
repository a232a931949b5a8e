"""Files that students get of a course. Nothing goes out unless it is named here, or imported or
shown by a file that is.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from emulators.base import input_limits
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import LECTURES_FOLDER, declaration_lecture_number
from emulators.bootstrap.file_locations import (
    IS_INSTALLED,
    PACKAGE_DIR,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
)
from emulators.course import manual
from emulators.course.catalog import BUILTIN_COURSE, Course, current_course
from emulators.course.editor_settings import RUFF_FILE, RUFF_SETTINGS
from emulators.course.module_copies import with_links_to_modules
from emulators.course.provided_templates import editions_for_updates
from emulators.course.released_templates import editions_file_name
from emulators.course.template_detection import TRAITS_FILE
from emulators.course.update.student_folder import release_manifests
from emulators.export.captioned_run import load_captioned_run
from emulators.grading.cases.suite_files import list_helper_files, parse_lecture_number
from emulators.handout import links
from emulators.handout.front_pages import INDEX, front_pages
from emulators.handout.hidden_cases import without_hidden_cases
from emulators.handout.leaks import leaks
from emulators.inspection.imported_files import ImportedFile, imports_of

_SUITES = "tests/lectures"
_OF_THE_PROJECT = (
    *(RUNNER_SCRIPT, "exercise_runner_overlay.py", "requirements.txt", "conftest.py"),
    *("exercises/__init__.py", "exercises/emulators.py"),
)
_OF_THE_FRAMEWORK = (".py", ".toml", ".css", ".html", ".js", ".txt")
_WITH_SOLUTIONS = ("monitor", "course/example", "course/files")
"""Folders of the framework that no run needs, and in which a task is solved."""
_PICTURES = re.compile(r"(?i).*\.(a?png|avif|bmp|gif|ico|jpe?g|svg|tiff?|webp|mp[34]|mov|ogg|webm)")
_NEVER = (
    "tests/solutions",
    "tests/mutants",
    "docs/lectures/teaching.md",
    "docs/lectures/scenes.md",
    ".git",
)
"""What stays with the instructor, even if a pattern of `data` or an import asks for it."""


class StudentFiles(NamedTuple):
    """The contents of files by their paths with slashes, and what the instructor should know."""

    contents: dict[str, bytes]
    warnings: list[str]


def student_files(numbers: Sequence[int], with_hidden: bool = False) -> StudentFiles:
    """Return a project with some lectures of the current course. Raises `UsageError`."""
    course = current_course()
    chosen = _Selection(course, numbers, with_hidden)
    try:
        chosen.add_framework()
        for number in numbers:
            chosen.add_lecture(number)
            chosen.check_captioned_run(number)
        if with_hidden:
            chosen.add_files_of_suites()
        else:
            chosen.warnings += leaks(chosen.sources, chosen.contents, chosen.homes)
    except OSError as error:
        raise UsageError(f"cannot read {error.filename}: {error.strerror}") from None
    contents = chosen.contents
    for name, text in front_pages(course, numbers, contents, with_hidden).items():
        contents[name] = text.encode()
    contents |= release_manifests(set(contents))
    chosen.check_links()
    texts = [name for name in contents if name.endswith(".md")]
    contents |= {
        name: links.without_dead_links(name, contents, chosen.is_unknown) for name in texts
    }
    return StudentFiles(dict(sorted(contents.items())), list(dict.fromkeys(chosen.warnings)))


class _Selection:
    """The files that are chosen so far."""

    def __init__(self, course: Course, numbers: Sequence[int], with_hidden: bool) -> None:
        self.course, self.numbers, self.with_hidden = course, numbers, with_hidden
        self.homes = [Path(home) for home in course.roots]
        self.contents: dict[str, bytes] = {}
        self.warnings: list[str] = []
        self.sources: dict[str, Path] = {}
        self._bytes = 0
        self._secrets = [
            path.resolve()
            for known in (course, BUILTIN_COURSE)
            for lecture in known.valid_lectures()
            for path in known.spoiler_paths(lecture.number)
        ] + [(home / name).resolve() for home in self.homes for name in _NEVER]

    def add_framework(self) -> None:
        for name, file in _framework():
            self.contents[name] = file.read_bytes()
        ours = Path(PROVIDED_COURSE_DIR)
        for file in (ours / "LICENSE", Path(PACKAGE_DIR, "LICENSE")):
            if file.is_file():
                self.contents["emulators/LICENSE"] = file.read_bytes()
        for name in _OF_THE_PROJECT:
            if (ours / name).is_file():
                self._add(name, ours / name)
        self.contents[RUFF_FILE] = RUFF_SETTINGS
        for name, file in manual.files_for_students(ours):
            self._add(name, file)
        self.contents[manual.CONTENTS_PAGE] = manual.contents_for_students(ours).encode()
        if not all(map(self.course.is_user_defined, self.numbers)) and (ours / INDEX).is_file():
            self.contents[INDEX] = (ours / INDEX).read_bytes()  # for the books that texts cite

    def add_lecture(self, number: int) -> None:
        course, lecture = self.course, self.course[number]
        named = {
            f"exercises/{lecture.file}.py": course.template_path(number),
            f"docs/lectures/{number:02}.md": course.text_path(number),
            f"{_SUITES}/test_lecture{number}.py": course.suite_path(number),
            **dict(self._declaration(number)),
        }
        if course.suite_path(number).is_file():
            named[f"{_SUITES}/conftest.py"] = self._find(f"{_SUITES}/conftest.py")
        for name, file in named.items():
            if file.is_file() and self._is_secret(file):
                raise UsageError(f"{display_path(str(file))} leads to a solution; make it a file")
            if file.is_file():
                self._add(name, file)
        for name, file in course.data_files(number).items():
            if self._is_secret(file):
                self.warnings.append(f"{name} is data of {lecture}, but is never handed out")
            else:
                self._add(name, file)

    def add_files_of_suites(self) -> None:
        """Add the data beside the course's suites: in `data`, students would get it."""
        for file in list_helper_files():
            if (
                file.is_relative_to(self.homes[0])
                and file.suffix != ".py"
                and not self._is_secret(file)
            ):
                self._add(file.relative_to(self.homes[0]).as_posix(), file)

    def check_captioned_run(self, number: int) -> None:
        """Say so if `watch` would fail for students."""
        try:
            load_captioned_run(self.course[number])
        except UsageError as error:
            self.warnings.append(f"students cannot watch {self.course[number]}: {error}")

    def _declaration(self, number: int) -> Iterator[tuple[str, Path]]:
        """Return the declaration of a lecture, with the files beside it that students need."""
        path = self.course.declaration_path(number)
        if path is None:
            return
        files = [path]
        if path.is_dir():
            commands = self.course[number].commands.values()
            modules = [command.home.partition(":")[0].replace(".", "/") for command in commands]
            files = [path / "__init__.py", path / "site.toml", *path.glob("networks/*.toml")]
            files += [path / "original.py", path / TRAITS_FILE]
            files += [path / f"{name}{end}" for name in modules for end in (".py", "/__init__.py")]
        for file in (*files, *(self.course.captioned_run_paths(number) or ())):
            if file.name == "__init__.py" or not self._is_secret(file):
                yield f"{LECTURES_FOLDER}/{file.relative_to(path.parent).as_posix()}", file

    def _find(self, name: str) -> Path:
        files = [home / name for home in self.homes]
        return next((file for file in files if os.path.exists(file)), files[0])

    def is_unknown(self, name: str, path: str) -> bool:
        """Return whether a text's link leads to nothing in the course either, as ``V[i](e)`` does.

        The installed package lacks some files to which its own pages refer.
        """
        source = self.sources.get(name, Path(PROVIDED_COURSE_DIR))
        is_packaged = IS_INSTALLED and source.is_relative_to(PROVIDED_COURSE_DIR)
        return not is_packaged and not os.path.exists(self._find(path))

    def _is_secret(self, file: Path) -> bool:
        return any(map(file.resolve().is_relative_to, self._secrets))

    def _add(self, name: str, file: Path) -> None:
        """Add a file, with all that it imports or shows."""
        if name in self.contents:
            return
        self._bytes += file.stat().st_size
        input_limits.check_limit(self._bytes, input_limits.MAX_HANDOUT_BYTES, f"bytes with {name}")
        self._check_lecture(name)
        is_cut = _is_suite(name) and not self.with_hidden
        content = without_hidden_cases(file) if is_cut else file.read_bytes()
        if name.startswith("docs/lectures/") and name.endswith(".md"):
            content = with_links_to_modules(content)  # `new` may have written the course's texts.
        self.contents[name], self.sources[name] = content, file
        if name.startswith("exercises/"):
            self._add_released_editions(name.removeprefix("exercises/"))
        if name.endswith(".py"):
            for imported in imports_of(name, content, file, self.homes):
                self._add_imported(imported, name)
        elif name.endswith(".md"):
            self._add_pictures(name, file)
            self._add_forwarding_pages(name)

    def _add_released_editions(self, template: str) -> None:
        """Add the earlier texts of a template, with which work that began on them is compared."""
        editions = editions_for_updates(template, self.course.roots)
        if editions is not None:
            self.contents[editions_file_name(template)] = editions

    def _add_imported(self, imported: ImportedFile, importer: str) -> None:
        if imported.is_parent_package and _declared_by(imported.name) is not None:
            return  # a module beside a declaration does without it
        if not self._is_secret(imported.file) or (self.with_hidden and _is_suite(importer)):
            self._add(imported.name, imported.file)
        elif not (
            importer.startswith(LECTURES_FOLDER) and imported.name.startswith(LECTURES_FOLDER)
        ):
            raise UsageError(
                f"{importer} imports {imported.name}, which students do not get; "
                "put what it needs into a module of its own"
            )

    def _add_pictures(self, name: str, text: Path) -> None:
        home = text.parents[len(PurePosixPath(name).parts) - 1]
        for path, is_shown in links.targets(name, self.contents[name]):
            file = home / path if os.path.isfile(home / path) else self._find(path)
            if not is_shown or (os.path.isfile(file) and not _PICTURES.fullmatch(path)):
                continue
            if path.startswith("../") or self._is_secret(file):
                reason = "lies outside the course" if path.startswith("../") else "is a solution"
                self.warnings.append(f"{name} shows {path}, which {reason} and is not handed out")
            elif os.path.isfile(file):
                self._add(path, file)
            else:
                self.warnings.append(f"{name} shows {path}, but there is no such file")

    def _add_forwarding_pages(self, name: str) -> None:
        """Keep the links of a text alive that were written for the manual of an earlier release."""
        for path, _ in links.targets(name, self.contents[name]):
            if (page := manual.forwarding_page(path)) and not os.path.exists(self._find(path)):
                self.contents.setdefault(path, page.encode())

    def _check_lecture(self, name: str) -> None:
        """Say so if a file is the template or the suite of a lecture that is not handed out."""
        for lecture in self.course.valid_lectures():
            own = (f"exercises/{lecture.file}.py", f"{_SUITES}/test_lecture{lecture.number}.py")
            if name in own and lecture.number not in self.numbers:
                self.warnings.append(
                    f"{name} of {lecture} is included too: another lecture needs it"
                )
        number = _declared_by(name)
        for other in self.contents if number is not None else ():
            if _declared_by(other) == number:
                raise UsageError(
                    f"{name} and {other} are both needed, and both declare lecture {number}; "
                    "import from a module beside a declaration instead"
                )

    def check_links(self) -> None:
        """Say so if an instructor's text refers to a file that stays behind, except a lecture's."""
        for name, file in self.sources.items():
            if name.endswith(".md") and not file.is_relative_to(
                PROVIDED_COURSE_DIR + os.sep + "docs"
            ):
                for path, is_shown in links.targets(name, self.contents[name]):
                    is_picture = is_shown and _PICTURES.fullmatch(path)
                    is_behind = path not in self.contents and os.path.isfile(self._find(path))
                    is_expected = path.endswith(".md") and (
                        re.fullmatch(r"docs/lectures/\d+\.md", path)
                        or Path(PROVIDED_COURSE_DIR, path).exists()
                    )
                    if is_behind and not (is_expected or is_picture):
                        self.warnings.append(
                            f"{name} links to {path}, which is not handed out; "
                            "name it in `data` of the lecture's declaration"
                        )


def _framework() -> Iterator[tuple[str, Path]]:
    """Return the files of the framework, that every handout has."""
    left_out = {Path(PACKAGE_DIR, name) for name in _WITH_SOLUTIONS}
    for above, folders, names in os.walk(PACKAGE_DIR, followlinks=True):
        folders[:] = [name for name in folders if Path(above, name) not in left_out]
        for file in (Path(above, name) for name in names if name.endswith(_OF_THE_FRAMEWORK)):
            yield f"emulators/{file.relative_to(PACKAGE_DIR).as_posix()}", file


def _is_suite(name: str) -> bool:
    return name.startswith(_SUITES) and parse_lecture_number(Path(name)) is not None


def _declared_by(name: str) -> int | None:
    """Return the lecture of which a file is the declaration, or None."""
    folder, _, module = name.removesuffix("/__init__.py").partition("/")
    return declaration_lecture_number(module) if folder == LECTURES_FOLDER else None
