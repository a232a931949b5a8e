"""`new --update`: brings newer files into a student's folder, and reports what happens to each.

The newer files come from a handout or from the installed package. The merging itself is done in
`emulators.execution.course.update`.
"""

from __future__ import annotations

import argparse
import os
from collections import Counter
from collections.abc import Sequence
from pathlib import Path

from emulators.execution.course.manifest import MANIFEST_NAME, Manifest, content_digest
from emulators.execution.course.update.plan import FileOutcome, UpdatePlan
from emulators.execution.course.update.sources import (
    UpdateSource,
    read_handout,
    read_installed_package,
)
from emulators.execution.course.update.student_folder import StudentFolder
from emulators.execution.course.update.transaction import apply_file_changes
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.base.user_paths import anchor_path
from emulators.support.bootstrap.file_locations import (
    COURSE_VARIABLE,
    IS_INSTALLED,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
    command,
    format_command_line,
)
from emulators.ui.cli.options.parsed_options import print_unless_quiet

_FRAMEWORK_PREFIX = "emulators/"
_MAX_NAMES_IN_WARNING = 5


def update(options: argparse.Namespace) -> int:
    """Update a student's folder. Return 1 if they have to merge a file by hand, else 0."""
    folder = _find_student_folder(options)
    if folder is None:
        message = f"new: {os.path.abspath(options.folder or '.')} has no exercises to update"
        if IS_INSTALLED:
            message += f"; to put them there: {command('new', *_get_folder_arguments(options))}"
        raise UsageError(message)
    plan, new_manifest = _plan_update(options, folder, _find_handout(options, folder))
    absolute_path = folder.path.resolve()
    manual_merges = [outcome for outcome in plan.outcomes if outcome.needs_manual_merge]
    report_lines = _format_outcomes(manual_merges if options.quiet else plan.outcomes)

    # This may replace the framework that is running, so nothing is imported from here on.
    apply_file_changes(folder.path, plan.changes)

    # The action "waiting" changes nothing: the file still awaits a merge from an earlier update.
    has_changed = any(outcome.action != "waiting" for outcome in plan.outcomes)
    verb = "now has" if has_changed else "already has"
    print_unless_quiet(options, f"{absolute_path} {verb} {new_manifest}")
    for line in report_lines:
        print(line)
    if manual_merges:
        print(
            "Where a new version was saved next to your file, your file is unchanged. Copy what "
            "you need from the new version, then delete it."
        )
        return 1
    return 0


def preview(options: argparse.Namespace) -> bool:
    """List the newer files that a handout has for a student's folder, without changing anything.

    Return False, and print nothing, if there is no such folder or no handout to compare it with.
    """
    folder = _find_student_folder(options)
    if folder is None:
        if options.source is not None:
            raise UsageError(
                "new: --from updates a folder that already has exercises; to get started, unpack "
                "the handout"
            )
        return False
    handout = _find_handout(options, folder)
    if handout is None:
        return False
    # A path from --course may be an ordinary course, which is neither a zip archive nor a handout.
    if not (options.source or handout.is_file() or _is_handout(handout)):
        return False
    plan, new_manifest = _plan_update(options, folder, handout)
    if not print_available_updates(options, plan, new_manifest):
        print_unless_quiet(options, f"{folder.path.resolve()} already has {new_manifest}")
    return True


# -- what to update, and from where


def _find_student_folder(options: argparse.Namespace) -> StudentFolder | None:
    """Return the folder to update, or None if it has no exercises.

    If the user has named none, it is the nearest suitable folder from the current one upward.
    """
    candidates = [Path(options.folder)] if options.folder else [Path.cwd(), *Path.cwd().parents]
    for path in candidates:
        folder = StudentFolder(path)
        if folder.exists(MANIFEST_NAME) or folder.exists("exercises"):
            return folder
    return None


def _find_handout(options: argparse.Namespace, folder: StudentFolder) -> Path | None:
    """Return the path of the handout from which to update a folder, or None if there is none.

    The path given with ``--from`` is preferred. Next comes the folder given with ``--course``, and
    last the handout from which this program is running.
    """
    if options.source is not None:
        return anchor_path(Path(f"{options.source}").expanduser())
    candidates = []
    if course_folder := os.environ.get(COURSE_VARIABLE):
        candidates.append(Path(course_folder))
    if not IS_INSTALLED and _is_handout(PROVIDED_COURSE_DIR):
        candidates.append(Path(PROVIDED_COURSE_DIR))
    for path in candidates:
        if path.resolve() != folder.path.resolve():  # a folder cannot update itself
            return path
    return None


def _is_handout(folder: Path | str) -> bool:
    return os.path.isfile(os.path.join(folder, MANIFEST_NAME))


def _plan_update(
    options: argparse.Namespace, folder: StudentFolder, handout: Path | None
) -> tuple[UpdatePlan, Manifest]:
    """Plan the update of a folder, from a handout or else from the installed package.

    Return the plan and the manifest of the newer files. Raises `UsageError` if there is no suitable
    source, or if it is older than the folder.
    """
    if handout is None:
        if not IS_INSTALLED:
            raise _build_no_handout_error(options)
        source = read_installed_package()
    elif handout.resolve() == folder.path.resolve():
        raise UsageError(f"new: {handout} is the folder to be updated; --from names the newer one")
    else:
        source = read_handout(handout)

    folder_manifest = folder.read_manifest(source.manifest)
    came_from_handout = folder_manifest.handed_out or folder.has_framework
    if handout is None and came_from_handout:  # then the package's files are not the right ones
        raise _build_no_handout_error(options)
    allows_older = options.update and options.allow_older
    if source.manifest.is_older_than(folder_manifest) and not allows_older:
        source_name = handout or "the installed package"
        raise UsageError(
            f"new: {source_name} is older than your files: it is {source.manifest}, and you have "
            f"{folder_manifest}; --update --allow-older uses it anyway"
        )
    if handout is not None:
        _warn_of_modified_handout(handout, source)
    return UpdatePlan(folder, folder_manifest, source), source.manifest


def _build_no_handout_error(options: argparse.Namespace) -> UsageError:
    example = command("new", "--update", "--from", "NEWER", *_get_folder_arguments(options))
    return UsageError(f"new: name the newer handout, a folder or a zip archive: {example}")


def _warn_of_modified_handout(handout: Path, source: UpdateSource) -> None:
    manifest_files = source.manifest.files
    missing_names = [name for name in manifest_files if name not in source.contents]
    changed_names = [
        name
        for name, content in source.contents.items()
        if content_digest(content) != manifest_files[name].digest
    ]
    if missing_names:
        warn(f"files of {handout} are missing: {_format_names(missing_names)}")
    if changed_names:
        name_list = _format_names(changed_names)
        warn(f"files of {handout} were changed, and count as your work: {name_list}")


def _format_names(names: list[str]) -> str:
    text = ", ".join(names[:_MAX_NAMES_IN_WARNING])
    if len(names) > _MAX_NAMES_IN_WARNING:
        text += ", …"
    return text


# -- messages


def print_available_updates(
    options: argparse.Namespace, plan: UpdatePlan, offered: Manifest
) -> bool:
    """Print which files an update would bring, and how to start it. Return whether there are any.

    `offered` is the manifest of the newer files. Files from an earlier update that are still
    waiting to be merged are listed too.
    """
    newer_names = set()
    for outcome in plan.outcomes:
        if outcome.is_new_version:
            is_framework_file = outcome.name.startswith(_FRAMEWORK_PREFIX)  # these share one line
            newer_names.add(_FRAMEWORK_PREFIX if is_framework_file else outcome.name)
    if newer_names:
        print_unless_quiet(options, "", f"There are newer files in {offered}:")
        for name in sorted(newer_names):
            print_unless_quiet(options, f"  {name}")
        update_command = _format_update_command(options)
        print_unless_quiet(options, f"To get them and keep your work: {update_command}")
    waiting_outcomes = [outcome for outcome in plan.outcomes if outcome.action == "waiting"]
    for line in _format_outcomes(waiting_outcomes):
        print_unless_quiet(options, line)
    return bool(newer_names)


def _format_update_command(options: argparse.Namespace) -> str:
    """Return the `new` command that the user has typed, with ``--update`` added."""
    arguments = ["new", "--update"]
    if options.source:
        arguments += ["--from", options.source]
    command_line = command(*arguments, *_get_folder_arguments(options))
    if IS_INSTALLED or Path.cwd() == Path(PROVIDED_COURSE_DIR).resolve():
        return command_line
    # Name the script that is running, not the one in the student's folder.
    running_script = format_command_line([os.path.join(PROVIDED_COURSE_DIR, RUNNER_SCRIPT)])
    return command_line.replace(f" {RUNNER_SCRIPT} new ", f" {running_script} new ", 1)


def format_update_hint() -> str:
    """Return a hint on how to update this copy of the course, to append to an error message.

    It is empty unless the running copy is a handout.
    """
    if not _is_handout(PROVIDED_COURSE_DIR):
        return ""
    return f"; to update from a newer handout: {command('new', '--update', '--from', 'NEWER')}"


def _format_outcomes(outcomes: Sequence[FileOutcome]) -> list[str]:
    """Return a line for each file of an update, ending with those that concern the student most.

    The framework's files get only one line for each action, unless the student has changed them.
    """
    framework_counts: Counter[str] = Counter()
    other_outcomes = []
    for outcome in outcomes:
        if outcome.name.startswith(_FRAMEWORK_PREFIX) and not outcome.has_student_changes:
            framework_counts[outcome.action] += 1
        else:
            other_outcomes.append(outcome)
    other_outcomes.sort(
        key=lambda outcome: (outcome.needs_manual_merge, outcome.has_student_changes)
    )

    lines = []
    for action, count in sorted(framework_counts.items()):
        noun = "files" if count > 1 else "file"
        lines.append(f"  {action:<10}{_FRAMEWORK_PREFIX}: {count} {noun} of the framework")
    for outcome in other_outcomes:
        line = f"  {outcome.action:<10}{outcome.name}"
        if outcome.note:
            line += f": {outcome.note}"
        lines.append(line)
    return lines


def _get_folder_arguments(options: argparse.Namespace) -> list[str]:
    """Return the folder that the user has typed, if any, to repeat it in a suggested command."""
    return [options.folder] if options.folder else []
