"""Command `new`: its options, and the copy of the exercise files of an installed framework."""

from __future__ import annotations

import argparse
from pathlib import Path

from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import IS_INSTALLED, PROVIDED_COURSE_DIR, command
from emulators.cli.handlers import update_exercises
from emulators.cli.options.parser import (
    CommandParser,
    build_simple_parser,
    print_unless_quiet,
    warn_of_ignored,
)
from emulators.commands.example_commands import find_example_runs
from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.editor_settings import RUFF_FILE, editor_settings_files
from emulators.course.manifest import MANIFEST_NAME, Manifest, content_digest, encode_manifest
from emulators.course.module_copies import COPIES_FOLDER
from emulators.course.update.plan import UpdatePlan
from emulators.course.update.sources import UpdateSource, read_installed_package
from emulators.course.update.student_folder import StudentFolder
from emulators.options.values import natural_number, path

_PURPOSES = {
    "docs": f"the lecture texts, and copies of the provided code (in {COPIES_FOLDER})",
    "exercises": "the exercise files that you work in",
    "networks": "example network scenarios, for --network",
}


def main(arguments: list[str]) -> int:
    """Run the command `new`. Without ``--update``, no file of the student is changed."""
    options = build_parser().read(arguments)
    if options.lecture is not None:
        from emulators.cli.handlers.new_lecture import write_lecture

        warn_of_ignored(options, ("update", "source", "allow_older"), "with --lecture")
        return write_lecture(options, options.folder or "")
    if options.update:
        return update_exercises.update(options)
    warn_of_ignored(options, ("allow_older",), "without --update")
    if update_exercises.preview(options):
        return 0
    if not IS_INSTALLED:
        raise UsageError(
            f"new: the exercises are already in {PROVIDED_COURSE_DIR}"
            f"{update_exercises.format_update_hint()}"
        )
    _copy(options, StudentFolder(path(options.folder or ".")))
    return 0


def _copy(options: argparse.Namespace, folder: StudentFolder) -> None:
    """Copy the files that are missing, and say of which others the package has newer versions."""
    source = read_installed_package()
    given = _given_by_package(folder, source)
    if given is None or folder.has_own_ruff_settings(given):
        source = source.without(RUFF_FILE)
    missing = [name for name in source.contents if not folder.exists(name)]
    try:
        for name in missing:
            (folder.path / name).parent.mkdir(parents=True, exist_ok=True)
            write_atomically(folder.path / name, source.contents[name])
        for name, content in editor_settings_files(folder.path).items():
            if not (folder.exists(name) or folder.has_framework):
                write_atomically(folder.path / name, content)
    except OSError as error:
        where = error.filename or folder.path
        raise UsageError(f"new: cannot write {where}: {error.strerror}") from None
    if given is not None:
        given = _remember(folder, given, source, missing)
    place, kept = folder.path.resolve(), len(source.contents) - len(missing)
    print_unless_quiet(
        options,
        f"{len(missing)} new files in {place}; {kept} already existed and were left unchanged",
    )
    print_unless_quiet(options, *(f"  {name:<12}{purpose}" for name, purpose in _purposes(source)))
    there = "" if place == Path.cwd() else f"cd {folder.path}, then "
    print_unless_quiet(
        options, f"Start with: {there}{command(*find_example_runs()[0], '--type', 'async')}"
    )
    if given is not None and not source.manifest.is_older_than(given):
        update_exercises.print_available_updates(
            options, UpdatePlan(folder, given, source), source.manifest
        )


def _given_by_package(folder: StudentFolder, source: UpdateSource) -> Manifest | None:
    """Return what a folder was given; None unless the package is what brings it up to date."""
    try:
        given = None if folder.has_framework else folder.read_manifest(source.manifest)
    except UsageError as error:
        warn(str(error))
        return None
    return None if given is None or given.handed_out else given


def _remember(
    folder: StudentFolder, given: Manifest, source: UpdateSource, copied: list[str]
) -> Manifest:
    """Record the files that were copied, now or by a start that was cut off; return the record."""
    offered = source.manifest.files
    files = {name: file for name, file in offered.items() if folder.digest(name) == file.digest}
    files |= {**given.files, **{name: offered[name] for name in copied}}
    given = (source.manifest if given.is_older_than(source.manifest) else given)._replace(
        files=files
    )
    if content_digest(encode_manifest(given)) != folder.digest(MANIFEST_NAME):
        try:
            write_atomically(folder.path / MANIFEST_NAME, encode_manifest(given))
        except OSError as error:
            warn(
                f"cannot write {folder.path / MANIFEST_NAME}, which --update needs: "
                f"{error.strerror}"
            )
    return given


def _purposes(source: UpdateSource) -> list[tuple[str, str]]:
    """Return the folders that a student gets, each with what it is for."""
    data = {
        name.partition("/")[0]: f"the data of lecture {number}"
        for number in BUILTIN_COURSE
        for name in BUILTIN_COURSE.data_files(number)
        if name in source.contents
    }
    return [*_PURPOSES.items(), *(item for item in data.items() if item[0] not in _PURPOSES)]


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `new`."""
    made = build_simple_parser(
        "new",
        "Copies the lecture texts, the exercises with their data, and example networks into a "
        "folder, and lists the files in that folder for which a newer version is available. "
        "Without --update, it never changes an existing file.",
        "0 success; 1 the update is done, but you still have to merge a FILE.new",
        "--update replaces the files that you have not changed. It merges the new version into "
        "files that you have changed, and keeps your previous version as FILE.old. If a file "
        "cannot be merged, it stays as it is and the new version is saved as FILE.new: copy what "
        "you need from that file, then delete it. Work on the template of an earlier release "
        "never has to be merged.",
    )
    add = made.add_argument
    folder = (
        "the folder to copy to (default: the current folder); with --lecture, the title of the "
        "new lecture"
    )
    add("folder", nargs="?", metavar="DIR", help=folder)
    add(
        "--update",
        action="store_true",
        help="update the files to their newer versions, keeping your work",
    )
    source = (
        "a newer handout, as a folder or zip archive (default: the folder passed to --course, or "
        "else the package or handout that you are running); without --update, the newer files are "
        "only listed"
    )
    add("--from", dest="source", type=path, metavar="NEWER", help=source)
    older = "with --update, accept the files even if they are older than yours"
    add("--allow-older", action="store_true", help=older)
    lecture = (
        "for instructors: create a small example lecture with number N, as a starting point for "
        "your own"
    )
    add("--lecture", type=natural_number, metavar="N", help=lecture)
    return made
