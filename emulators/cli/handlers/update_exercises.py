"""Command `new --update`: brings newer files into a student's folder, with a line for each."""

from __future__ import annotations

import argparse
import os
from collections import Counter
from collections.abc import Iterator, Sequence
from pathlib import Path

from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.file_locations import (
    COURSE_VARIABLE,
    IS_INSTALLED,
    PROVIDED_COURSE_DIR,
    RUNNER_SCRIPT,
    command,
    format_command_line,
)
from emulators.cli.options.parser import print_unless_quiet
from emulators.course.manifest import MANIFEST_NAME, Manifest, content_digest
from emulators.course.update.plan import FileOutcome, UpdatePlan
from emulators.course.update.sources import UpdateSource, read_handout, read_installed_package
from emulators.course.update.student_folder import StudentFolder
from emulators.course.update.transaction import apply_file_changes

_FRAMEWORK = "emulators/"
_NAMED_IN_WARNING = 5


def update(options: argparse.Namespace) -> int:
    """Bring a folder up to date; return 1 if the student has to merge a file, else 0."""
    folder = _folder(options)
    if folder is None:
        where = os.path.abspath(options.folder or ".")
        hint = f"; to put them there: {command('new', *_typed_folder(options))}" * IS_INSTALLED
        raise UsageError(f"new: {where} has no exercises to update{hint}")
    plan, offered = _plan(options, folder, _handout_of(options, folder))
    place = folder.path.resolve()
    waiting = [outcome for outcome in plan.outcomes if outcome.needs_manual_merge]
    lines = list(_lines(waiting if options.quiet else plan.outcomes))
    # This may replace the framework that is running, so nothing is imported from here on.
    apply_file_changes(folder.path, plan.changes)
    has_changed = any(outcome.action != "waiting" for outcome in plan.outcomes)
    print_unless_quiet(options, f"{place} {'now has' if has_changed else 'already has'} {offered}")
    if waiting:
        lines.append(
            "Where a new version was saved next to your file, your file is unchanged. Copy what "
            "you need from the new version, then delete it."
        )
    for line in lines:
        print(line)
    return 1 if waiting else 0


def preview(options: argparse.Namespace) -> bool:
    """List what a handout has for a folder, and change nothing. Return whether both are named."""
    folder = _folder(options)
    if folder is None and options.source is not None:
        raise UsageError(
            "new: --from updates a folder that already has exercises; to get started, unpack the "
            "handout"
        )
    path = _handout_of(options, folder) if folder else None
    if (
        folder is None
        or path is None
        or not (options.source or path.is_file() or _is_handout(path))
    ):
        return False
    plan, offered = _plan(options, folder, path)
    if not print_available_updates(options, plan, offered):
        print_unless_quiet(options, f"{folder.path.resolve()} already has {offered}")
    return True


def print_available_updates(
    options: argparse.Namespace, plan: UpdatePlan, offered: Manifest
) -> bool:
    """Say which files an update would bring, and how to start it. Return whether there are any."""
    paths = (outcome.name for outcome in plan.outcomes if outcome.is_new_version)
    names = {_FRAMEWORK if name.startswith(_FRAMEWORK) else name for name in paths}
    if names:
        print_unless_quiet(options, "", f"There are newer files in {offered}:")
        print_unless_quiet(options, *(f"  {name}" for name in sorted(names)))
        print_unless_quiet(options, f"To get them and keep your work: {_update_command(options)}")
    for line in _lines([outcome for outcome in plan.outcomes if outcome.action == "waiting"]):
        print_unless_quiet(options, line)
    return bool(names)


def _update_command(options: argparse.Namespace) -> str:
    """Return the command that was typed, with ``--update``."""
    source = ("--from", options.source) if options.source else ()
    typed = command("new", "--update", *source, *_typed_folder(options))
    if IS_INSTALLED or Path.cwd() == Path(PROVIDED_COURSE_DIR).resolve():
        return typed
    # Name the script that is running, not the one in the student's folder.
    running = format_command_line([os.path.join(PROVIDED_COURSE_DIR, RUNNER_SCRIPT)])
    return typed.replace(f" {RUNNER_SCRIPT} new ", f" {running} new ", 1)


def format_update_hint() -> str:
    """Return how a framework that is not installed gets newer files, as the end of a sentence."""
    typed = command("new", "--update", "--from", "NEWER")
    return f"; to update from a newer handout: {typed}" if _is_handout(PROVIDED_COURSE_DIR) else ""


def _is_handout(folder: Path | str) -> bool:
    return os.path.isfile(os.path.join(folder, MANIFEST_NAME))


def _typed_folder(options: argparse.Namespace) -> list[str]:
    return [options.folder] if options.folder else []


def _folder(options: argparse.Namespace) -> StudentFolder | None:
    """Return the folder that was named or lies around the current one; None without exercises."""
    paths = [Path(options.folder)] if options.folder else [Path.cwd(), *Path.cwd().parents]
    folders = map(StudentFolder, paths)
    return next(
        (
            folder
            for folder in folders
            if folder.exists(MANIFEST_NAME) or folder.exists("exercises")
        ),
        None,
    )


def _handout_of(options: argparse.Namespace, folder: StudentFolder) -> Path | None:
    """Return the handout of ``--from``, that of ``--course``, or the one that is running."""
    if options.source is not None:
        return Path(options.source).expanduser()
    running = "" if IS_INSTALLED or not _is_handout(PROVIDED_COURSE_DIR) else PROVIDED_COURSE_DIR
    paths = (Path(name) for name in (os.environ.get(COURSE_VARIABLE), running) if name)
    return next((path for path in paths if path.resolve() != folder.path.resolve()), None)


def _plan(
    options: argparse.Namespace, folder: StudentFolder, path: Path | None
) -> tuple[UpdatePlan, Manifest]:
    """Return the plan of an update from a handout or the package, and what that offers."""
    if path is not None and path.resolve() == folder.path.resolve():
        raise UsageError(f"new: {path} is the folder to be updated; --from names the newer one")
    source = read_handout(path) if path else read_installed_package() if IS_INSTALLED else None
    given = folder.read_manifest(source.manifest) if source else None
    if not (source and given) or (path is None and (given.handed_out or folder.has_framework)):
        typed = command("new", "--update", "--from", "NEWER", *_typed_folder(options))
        raise UsageError(f"new: name the newer handout, a folder or a zip archive: {typed}")
    if source.manifest.is_older_than(given) and not (options.update and options.allow_older):
        raise UsageError(
            f"new: {path or 'the installed package'} is older than your files: it is "
            f"{source.manifest}, and you have {given}; --update --allow-older uses it anyway"
        )
    if path is not None:
        _warn_of_changes(path, source)
    return UpdatePlan(folder, given, source), source.manifest


def _warn_of_changes(path: Path, source: UpdateSource) -> None:
    """Warn of the files of a handout that are no longer as they were written."""
    files, contents = source.manifest.files, source.contents
    missing = [name for name in files if name not in contents]
    changed = [name for name in contents if content_digest(contents[name]) != files[name].digest]
    for names, what in (
        (missing, "are missing"),
        (changed, "were changed, and count as your work"),
    ):
        if names:
            more = ", …" * (len(names) > _NAMED_IN_WARNING)
            warn(f"files of {path} {what}: {', '.join(names[:_NAMED_IN_WARNING])}{more}")


def _lines(outcomes: Sequence[FileOutcome]) -> Iterator[str]:
    """Return a line for each file, the student's own last. The framework's share one line."""
    framework: Counter[str] = Counter()
    others = []
    for outcome in outcomes:
        if outcome.name.startswith(_FRAMEWORK) and not outcome.has_student_changes:
            framework[outcome.action] += 1
        else:
            others.append(outcome)
    for action, number in sorted(framework.items()):
        yield f"  {action:<10}{_FRAMEWORK}: {number} file{'s' * (number > 1)} of the framework"
    for action, name, remark in sorted(
        others, key=lambda it: (it.needs_manual_merge, it.has_student_changes)
    ):
        yield f"  {action:<10}{name}{': ' * bool(remark)}{remark}"
