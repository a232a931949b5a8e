"""Selects the files of a course that students get.

This is an allowlist: a file is handed out only if it is named here, or if such a file imports or
shows it. Solutions stay behind even then.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path, PurePosixPath

from emulators.engine.inspection.imported_files import ImportedFile, imports_of
from emulators.execution.course import manual
from emulators.execution.course.catalog import BUILTIN_COURSE, Course
from emulators.execution.course.editor_settings import RUFF_FILE, RUFF_SETTINGS
from emulators.execution.course.ignored_files import PRIVATE_FILES
from emulators.execution.course.module_copies import with_links_to_modules
from emulators.execution.course.templates.detection import TRAITS_FILE
from emulators.support.base import input_limits
from emulators.support.base.clutter import find_paths, is_clutter
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER, declaration_lecture_number
from emulators.support.bootstrap.file_locations import (
    PACKAGE_DIR,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
    framework_path,
)
from emulators.teaching.grading.cases.suite_files import list_helper_files, parse_lecture_number
from emulators.teaching.handout import links
from emulators.teaching.handout.front_pages import LECTURE_INDEX
from emulators.teaching.handout.hidden_cases import remove_hidden_cases
from emulators.views.export.captioned_run import load_captioned_run

_SUITES_FOLDER = "tests/lectures"
_MANUAL_FOLDERS = ("docs/tutorials/", "docs/how-to/", "docs/reference/")
_PROJECT_FILES = (
    RUNNER_SCRIPT,
    "exercise_runner_overlay.py",
    "requirements.txt",
    "conftest.py",
    "exercises/__init__.py",
    "exercises/emulators.py",
)
_FRAMEWORK_SUFFIXES = (".py", ".toml", ".css", ".html", ".js", ".txt")
_FRAMEWORK_FOLDERS_WITH_SOLUTIONS = (
    "emulators/monitor",
    "emulators/execution/course/example",
    "emulators/execution/course/files",
)
"""These contain the solution of some task, and no run needs them."""
_MEDIA_FILE = re.compile(
    r"(?i).*\.(a?png|avif|bmp|gif|ico|jpe?g|svg|tiff?|webp|mp[34]|mov|ogg|webm)"
)
_INSTRUCTOR_PATHS = (
    "tests/solutions",
    "tests/mutants",
    "docs/lectures/teaching.md",
    "docs/lectures/scenes.md",
    ".git",
)
"""These are never handed out, even if an import or a pattern in a lecture's `data` asks for it."""


def is_media_file(path: str) -> bool:
    """Return whether a path is named like a picture, a sound or a video."""
    return bool(_MEDIA_FILE.fullmatch(path))


def list_main_files(course: Course, number: int) -> dict[str, Path]:
    """Return a lecture's template, text and suite by their names. Some of them may not exist."""
    return {
        f"exercises/{course[number].file}.py": course.template_path(number),
        f"docs/lectures/{number:02}.md": course.text_path(number),
        f"{_SUITES_FOLDER}/test_lecture{number}.py": course.suite_path(number),
    }


class FileSelection:
    """Collects the files of a handout for the lectures `numbers`.

    A file's name is its path in the handout, with forward slashes. With `with_hidden`, the suites
    keep their hidden cases. The methods raise `UsageError` and `OSError`.
    """

    def __init__(self, course: Course, numbers: Sequence[int], with_hidden: bool) -> None:
        self.roots = [Path(root) for root in course.roots]
        """The folders in which the course's files are looked up, its own folder first."""
        self.contents: dict[str, bytes] = {}
        self.sources: dict[str, Path] = {}
        """The original of each file, except for generated files and the framework's code."""
        self.warnings: list[str] = []
        self._course = course
        self._numbers = numbers
        self._with_hidden = with_hidden
        self._total_bytes = 0
        self._secret_paths = {path.resolve() for path in _list_secret_paths(course)}
        self._withheld_files = {
            name: lecture.number
            for lecture in course.valid_lectures()
            for name in list_main_files(course, lecture.number)
        }
        for number in numbers:  # Two lectures may share a template.
            for name in list_main_files(course, number):
                self._withheld_files.pop(name, None)

    def add_framework(self) -> None:
        """Add what every handout has: the framework, its scripts, and the students' manual."""
        for name, file in _list_framework_files():
            self.contents[name] = file.read_bytes()
        provided_root = Path(PROVIDED_COURSE_DIR)
        for file in (provided_root / "LICENSE", Path(PACKAGE_DIR, "LICENSE")):
            if file.is_file():
                self.contents["emulators/LICENSE"] = file.read_bytes()
        for name in _PROJECT_FILES:
            if (provided_root / name).is_file():
                self._add_file(name, provided_root / name)
        self.contents[RUFF_FILE] = RUFF_SETTINGS

        for name, file in manual.files_for_students(provided_root).items():
            self._add_file(name, file)
        contents_page = manual.format_contents(provided_root, self.contents)
        self.contents[manual.CONTENTS_PAGE] = contents_page.encode()

        # Our list of lectures also has the books that the texts of our lectures cite.
        index = provided_root / LECTURE_INDEX
        is_all_user_defined = all(self._course.is_user_defined(number) for number in self._numbers)
        if not is_all_user_defined and index.is_file():
            self.contents[LECTURE_INDEX] = index.read_bytes()

    def add_lecture(self, number: int) -> None:
        """Add a lecture's template, text, suite, declaration and data."""
        lecture = self._course[number]
        for name, file in self._list_lecture_files(number).items():
            if not file.is_file():
                continue
            if self._is_secret(file):
                raise UsageError(f"{display_path(str(file))} leads to a solution; make it a file")
            self._add_file(name, file)
        for name, file in self._course.data_files(number).items():
            if self._is_secret(file):
                self.warnings.append(f"{name} is data of {lecture}, but is never handed out")
            else:
                self._add_file(name, file)
        try:
            load_captioned_run(lecture)
        except UsageError as error:
            self.warnings.append(f"students cannot watch {lecture}: {error}")

    def add_data_of_suites(self) -> None:
        """Add the data files beside the course's own suites, for a grader's copy.

        Hidden cases may need them, and a lecture's `data` would give them to students too.
        """
        course_root = self.roots[0]
        for file in list_helper_files():
            is_course_data = file.is_relative_to(course_root) and file.suffix != ".py"
            if is_course_data and not self._is_secret(file):
                self._add_file(file.relative_to(course_root).as_posix(), file)

    def locate(self, name: str) -> Path:
        """Return a relative path in the first root that has it, or else in the course's own."""
        for root in self.roots:
            if os.path.exists(root / name):
                return root / name
        return self.roots[0] / name

    def _is_secret(self, file: Path) -> bool:
        real_path = file.resolve()
        return not self._secret_paths.isdisjoint([real_path, *real_path.parents])

    # -- the files of a lecture

    def _list_lecture_files(self, number: int) -> dict[str, Path]:
        """Return the files that make up a lecture, by their names. Some of them may not exist."""
        course = self._course
        files = list_main_files(course, number)
        files.update(self._list_declaration_files(number))
        if course.suite_path(number).is_file():
            conftest = f"{_SUITES_FOLDER}/conftest.py"
            files[conftest] = self.locate(conftest)
        return files

    def _list_declaration_files(self, number: int) -> Iterator[tuple[str, Path]]:
        """Yield the name and path of a lecture's declaration, and of the files that go with it."""
        declaration = self._course.declaration_path(number)
        if declaration is None:
            return
        if declaration.is_dir():
            files = self._list_package_files(number, declaration)
        else:
            files = [declaration]
        files += self._course.captioned_run_paths(number) or ()
        for file in files:
            if file.name == "__init__.py" or not self._is_secret(file):
                relative_path = file.relative_to(declaration.parent).as_posix()
                yield f"{LECTURES_FOLDER}/{relative_path}", file

    def _list_package_files(self, number: int, package: Path) -> list[Path]:
        """Return the files in a lecture's package that we load by name, and not by an import."""
        files = [package / "__init__.py", package / "site.toml"]
        files += find_paths(package, "networks/*.toml")
        files += [package / "original.py", package / TRAITS_FILE]
        for command in self._course[number].commands.values():
            module, _, _ = command.home.partition(":")
            module_path = module.replace(".", "/")
            files += [package / f"{module_path}.py", package / f"{module_path}/__init__.py"]
        return files

    # -- a file and its dependencies

    def _add_file(self, name: str, file: Path) -> None:
        """Add a file under a name, along with all that it imports or shows."""
        if name in self.contents:
            return
        self._total_bytes += file.stat().st_size
        input_limits.check_limit(
            self._total_bytes, input_limits.MAX_HANDOUT_BYTES, f"bytes with {name}"
        )
        self._check_not_from_other_lecture(name)
        self._check_single_declaration(name)
        content = self._read_for_students(name, file)
        self.contents[name] = content
        self.sources[name] = file

        if name.endswith(".py"):
            for module in imports_of(name, content, file, self.roots):
                self._add_imported_module(module, importer=name)
        elif name.endswith(".md"):
            self._add_pictures(name, file)
            # The manual's pages link to each other, so following them would hand out too many.
            if not name.startswith(_MANUAL_FOLDERS):
                self._add_linked_pages(name)

    def _check_not_from_other_lecture(self, name: str) -> None:
        """Raise `UsageError` if a file would release a lecture that was not asked for."""
        if name in self._withheld_files:
            raise UsageError(
                f"students would get {name}, because another lecture needs it; add "
                f"{self._withheld_files[name]} to --lectures, or move what is needed into a module"
            )

    def _check_single_declaration(self, name: str) -> None:
        """Raise `UsageError` if a file declares a lecture that another selected file declares."""
        number = _get_declared_lecture(name)
        if number is None:
            return
        for other_name in self.contents:
            if _get_declared_lecture(other_name) == number:
                raise UsageError(
                    f"{name} and {other_name} are both needed, and both declare lecture {number}; "
                    "import from a module beside a declaration instead"
                )

    def _read_for_students(self, name: str, file: Path) -> bytes:
        """Return the content that a file has in the handout."""
        if _is_suite(name) and not self._with_hidden:
            return remove_hidden_cases(file)
        if name == manual.PROPERTIES_PAGE:
            return manual.reduce_to_lectures(file.read_text("utf-8"), self._numbers).encode()
        if name.startswith("docs/lectures/") and name.endswith(".md"):
            # If the command `new` has written the text, its links need to be adapted.
            return with_links_to_modules(file.read_bytes())
        return file.read_bytes()

    def _add_imported_module(self, module: ImportedFile, importer: str) -> None:
        """Add a module that the file `importer` imports. Raises `UsageError` for a solution."""
        if module.is_parent_package and _get_declared_lecture(module.name) is not None:
            return  # A module in a lecture's package can be imported without the declaration.
        may_import_secrets = self._with_hidden and _is_suite(importer)
        if may_import_secrets or not self._is_secret(module.file):
            self._add_file(module.name, module.file)
            return
        # Within the lectures, such an import is no mistake. The solution just stays behind.
        if importer.startswith(LECTURES_FOLDER) and module.name.startswith(LECTURES_FOLDER):
            return
        raise UsageError(
            f"{importer} imports {module.name}, which students do not get; "
            "put what it needs into a module of its own"
        )

    def _add_pictures(self, name: str, text_file: Path) -> None:
        """Add the pictures and videos that a Markdown text shows, or warn if that is impossible."""
        folder_depth = len(PurePosixPath(name).parts) - 1
        text_root = text_file.parents[folder_depth]
        for path, is_embedded in links.find_link_targets(name, self.contents[name]):
            if not is_embedded:
                continue
            file = text_root / path if os.path.isfile(text_root / path) else self.locate(path)
            if os.path.isfile(file) and not is_media_file(path):
                continue  # Written as a picture, any file could be handed out by accident.
            if path.startswith("../"):
                problem = "which lies outside the course and is not handed out"
            elif self._is_secret(file):
                problem = "which is a solution and is not handed out"
            elif not os.path.isfile(file):
                problem = "but there is no such file"
            else:
                self._add_file(path, file)
                continue
            self.warnings.append(f"{name} shows {path}, {problem}")

    def _add_linked_pages(self, name: str) -> None:
        """Add each reference page that a text links to."""
        for path, _ in links.find_link_targets(name, self.contents[name]):
            if path in self.contents:
                continue
            provided_page = Path(PROVIDED_COURSE_DIR, path)
            if path.startswith("docs/reference/") and os.path.isfile(provided_page):
                self._add_file(path, provided_page)


def _list_secret_paths(course: Course) -> Iterator[Path]:
    """Yield the paths that only the instructor may see, in `course` and in the built-in course."""
    for owner in (course, BUILTIN_COURSE):
        for lecture in owner.valid_lectures():
            yield from owner.spoiler_paths(lecture.number)
    for root in course.roots:
        for name in _INSTRUCTOR_PATHS:
            yield Path(root, name)
        for pattern in PRIVATE_FILES:
            yield from Path(root).glob(pattern.strip("/"))
        yield from Path(root).glob("*/*.secret")


def _list_framework_files() -> Iterator[tuple[str, Path]]:
    """Yield the name in a handout and the path of each file of the package `emulators`."""
    skipped_folders = {Path(framework_path(name)) for name in _FRAMEWORK_FOLDERS_WITH_SOLUTIONS}
    for parent, subfolders, names in os.walk(PACKAGE_DIR, followlinks=True):
        subfolders[:] = [name for name in subfolders if Path(parent, name) not in skipped_folders]
        for name in names:
            if name.endswith(_FRAMEWORK_SUFFIXES) and not is_clutter(name):
                file = Path(parent, name)
                yield f"emulators/{file.relative_to(PACKAGE_DIR).as_posix()}", file


def _is_suite(name: str) -> bool:
    return name.startswith(_SUITES_FOLDER) and parse_lecture_number(Path(name)) is not None


def _get_declared_lecture(name: str) -> int | None:
    """Return the number of the lecture that a file declares, or None if it is no declaration."""
    folder, _, module = name.removesuffix("/__init__.py").partition("/")
    return declaration_lecture_number(module) if folder == LECTURES_FOLDER else None
