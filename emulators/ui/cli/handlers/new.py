"""The `new` command: gives a student the exercise files of an installed framework.

Its variants are in `update_exercises` (``--update``) and `new_lecture` (``--lecture``).
"""

from __future__ import annotations

import argparse
from pathlib import Path

from emulators.commands.example_commands import find_example_runs
from emulators.engine.options.values import natural_number, path
from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.editor_settings import RUFF_FILE, editor_settings_files
from emulators.execution.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    content_digest,
    encode_manifest,
)
from emulators.execution.course.module_copies import COPIES_FOLDER
from emulators.execution.course.update.plan import UpdatePlan
from emulators.execution.course.update.sources import UpdateSource, read_installed_package
from emulators.execution.course.update.student_folder import StudentFolder
from emulators.support.base.files import write_atomically
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.file_locations import IS_INSTALLED, PROVIDED_COURSE_DIR, command
from emulators.ui.cli.handlers import update_exercises
from emulators.ui.cli.options.parsed_options import print_unless_quiet, warn_of_ignored
from emulators.ui.cli.options.parser import CommandParser, build_simple_parser

_PURPOSE_BY_FOLDER = {
    "docs": f"the lecture texts, and copies of the provided code (in {COPIES_FOLDER})",
    "exercises": "the exercise files that you work in",
    "networks": "example network scenarios, for --network",
}


def main(arguments: list[str]) -> int:
    """Run the `new` command, and return the exit status.

    The student's existing files are only changed with ``--update``.
    """
    options = build_parser().read(arguments)
    if options.lecture is not None:
        from emulators.ui.cli.handlers.new_lecture import write_lecture

        warn_of_ignored(options, ("update", "source", "allow_older"), "with --lecture")
        title = options.folder or ""  # with --lecture, the positional argument is the title
        return write_lecture(options, title)
    if options.update:
        return update_exercises.update(options)
    warn_of_ignored(options, ("allow_older",), "without --update")
    has_shown_preview = update_exercises.preview(options)
    if has_shown_preview:
        return 0
    if not IS_INSTALLED:
        hint = update_exercises.format_update_hint()
        raise UsageError(f"new: the exercises are already in {PROVIDED_COURSE_DIR}{hint}")
    folder = StudentFolder(path(options.folder or "."))
    _copy_exercises(options, folder)
    return 0


def _copy_exercises(options: argparse.Namespace, folder: StudentFolder) -> None:
    """Copy the installed package's files that a folder lacks, and list those that are outdated."""
    package = read_installed_package()
    manifest = _read_folder_manifest(folder, package)
    # Our linter settings must not override those of the student or of a handout.
    if manifest is None or folder.has_own_ruff_settings(manifest):
        package = package.without(RUFF_FILE)
    missing_names = [name for name in package.contents if not folder.exists(name)]
    try:
        for name in missing_names:
            target = folder.path / name
            target.parent.mkdir(parents=True, exist_ok=True)
            write_atomically(target, package.contents[name])
        for name, content in editor_settings_files(folder.path).items():
            if not (folder.exists(name) or folder.has_framework):
                write_atomically(folder.path / name, content)
    except OSError as error:
        failed_path = error.filename or folder.path
        raise UsageError(f"new: cannot write {failed_path}: {error.strerror}") from None

    if manifest is not None:
        manifest = _extend_manifest(manifest, folder, package, missing_names)
        _save_manifest(manifest, folder)
    _print_copy_report(options, folder, package, len(missing_names))
    if manifest is not None and not package.manifest.is_older_than(manifest):
        plan = UpdatePlan(folder, manifest, package)
        update_exercises.print_available_updates(options, plan, package.manifest)


def _read_folder_manifest(folder: StudentFolder, package: UpdateSource) -> Manifest | None:
    """Return the manifest of the files that a folder has received from the installed package.

    Return None if the folder gets its updates from a handout instead, or if its manifest is
    damaged, which also prints a warning.
    """
    if folder.has_framework:
        return None
    try:
        manifest = folder.read_manifest(package.manifest)
    except UsageError as error:
        warn(str(error))
        return None
    return None if manifest.handed_out else manifest


def _extend_manifest(
    manifest: Manifest, folder: StudentFolder, package: UpdateSource, copied_names: list[str]
) -> Manifest:
    """Return a folder's manifest with the files that were just copied from the package.

    An interrupted `new` may have copied files without listing them. So any unlisted file that is
    identical to the package's is added too.
    """
    package_files = package.manifest.files
    files = {
        name: entry for name, entry in package_files.items() if folder.digest(name) == entry.digest
    }
    # A listed file keeps its old entry, unless it has just been copied again.
    files.update(manifest.files)
    for name in copied_names:
        files[name] = package_files[name]
    newest_manifest = package.manifest if manifest.is_older_than(package.manifest) else manifest
    return newest_manifest._replace(files=files)


def _save_manifest(manifest: Manifest, folder: StudentFolder) -> None:
    """Write a folder's manifest if it has changed. A failure is only worth a warning."""
    content = encode_manifest(manifest)
    if content_digest(content) == folder.digest(MANIFEST_NAME):
        return
    file = folder.path / MANIFEST_NAME
    try:
        write_atomically(file, content)
    except OSError as error:
        warn(f"cannot write {file}, which --update needs: {error.strerror}")


def _print_copy_report(
    options: argparse.Namespace, folder: StudentFolder, package: UpdateSource, copied_count: int
) -> None:
    absolute_path = folder.path.resolve()
    existing_count = len(package.contents) - copied_count
    print_unless_quiet(
        options,
        f"{copied_count} new files in {absolute_path}; {existing_count} already existed and were "
        "left unchanged",
    )

    purposes = dict(_PURPOSE_BY_FOLDER)
    for number in BUILTIN_COURSE:
        for file_name in BUILTIN_COURSE.data_files(number):
            folder_name, _, _ = file_name.partition("/")
            if file_name in package.contents and folder_name not in _PURPOSE_BY_FOLDER:
                purposes[folder_name] = f"the data of lecture {number}"
    for name, purpose in purposes.items():
        print_unless_quiet(options, f"  {name:<12}{purpose}")
    first_run, _ = find_example_runs()
    first_steps = command(*first_run, "--type", "async")
    if absolute_path != Path.cwd():
        first_steps = f"cd {folder.path}, then {first_steps}"
    print_unless_quiet(options, f"Start with: {first_steps}")


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `new`."""
    parser = build_simple_parser(
        "new",
        "Copies the exercises and lecture texts of the installed package into a folder, without "
        "changing any existing file. A handout and the project have them already. With --update, "
        "it updates your files. With --lecture, it starts a lecture of your own.",
        "0 success; 1 the update is done, but you still have to merge a FILE.new",
        "--update replaces the files that you have not changed, and restores those that you have "
        "deleted. It merges the new version into files that you have changed, and keeps your "
        "previous version as FILE.old. A file is not merged if both sides changed the same or "
        "adjacent lines; if the result would have a syntax error or use a name that is no longer "
        "defined; if you have changed a definition that the new version no longer has; or if it "
        "belongs to the framework, the manual or a suite. It then stays as it is, and the new "
        "version is saved as FILE.new: copy what you need from that file, then delete it.",
    )
    parser.main_flags = "--update --from --lecture"
    parser.add_argument(
        "folder",
        nargs="?",
        metavar="DIR",
        help="the folder to copy to or update (default: the current folder)",
    )
    parser.add_argument(
        "--update",
        action="store_true",
        help="update the files to their newer versions, keeping your work",
    )
    parser.add_argument(
        "--from",
        dest="source",
        type=path,
        metavar="NEWER",
        help=(
            "a newer handout to update from, as a folder or zip archive; by default, the folder "
            "passed to --course, or else the package or handout that you are running. Without "
            "--update, the newer files are only listed"
        ),
    )
    parser.add_argument(
        "--allow-older",
        action="store_true",
        help="with --update, accept the files even if they are older than yours",
    )
    parser.add_argument(
        "--lecture",
        type=natural_number,
        metavar="N",
        help=(
            "for instructors: create a small example lecture with number N, as a starting point "
            'for your own, as in new --lecture 42 "Your title"'
        ),
    )
    return parser
