"""Finds the exercise files that a student has changed, so that the framework's tests can skip them.

After changing a template, run `python3 -m tests.untouched`. It updates the stored digests, and the
manifest with which the framework tells provided code from a student's own.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
from functools import cache
from pathlib import Path
from typing import Any

from emulators.support.base.clutter import find_paths

EXERCISES = Path(__file__).resolve().parents[1] / "exercises"
DIGESTS = Path(__file__).with_name("untouched.sha256")


@cache
def compute_digests() -> dict[str, str]:
    """Return the digest of each exercise file by name, ignoring the style of its line endings."""
    # Sorting by length first puts exercise2.py before exercise10.py.
    files = sorted(find_paths(EXERCISES, "*.py"), key=lambda file: (len(file.name), file.name))
    digests = {}
    for file in files:
        content = file.read_bytes().replace(b"\r\n", b"\n")
        digests[file.name] = hashlib.sha256(content).hexdigest()
    return digests


def read_published_digests() -> dict[str, str]:
    """Return the digest of each exercise file as it was published, by name."""
    digests = {}
    for line in DIGESTS.read_text(encoding="utf-8").splitlines():
        digest, name = line.split()
        digests[name] = digest
    return digests


def find_changed_exercises() -> list[str]:
    """Return the names of the exercise files that were changed or added."""
    published_digests = read_published_digests()
    current_digests = compute_digests()
    return [
        name for name, digest in current_digests.items() if published_digests.get(name) != digest
    ]


def skip_changed() -> None:
    """Skip a test as soon as it reads or executes a file that a student has changed."""
    import pytest

    names_by_path = {str(EXERCISES / name): name for name in find_changed_exercises()}

    def skip_on_access(event: str, arguments: tuple[Any, ...]) -> None:
        # While tests are being collected, they may read the files to list their cases.
        if event == "open" and "PYTEST_CURRENT_TEST" in os.environ:
            path, *_ = arguments
        elif event == "compile":
            _source, path = arguments
        elif event == "exec":
            (code,) = arguments
            path = getattr(code, "co_filename", None)
        else:
            return
        if name := names_by_path.get(path):
            pytest.skip(f"exercises/{name} has changed", allow_module_level=True)

    if names_by_path:
        sys.addaudithook(skip_on_access)


def update_template_manifest(course: Path) -> bool:
    """Record the templates of a course in its manifest. Return whether that was out of date."""
    from emulators.execution.course.manifest import (
        Manifest,
        content_digest,
        encode_manifest,
        make_manifest_entry,
    )
    from emulators.execution.course.templates.unedited import TEMPLATE_MANIFEST

    files = find_paths(course, "exercises/*.py")
    templates = {f"exercises/{file.name}": file.read_bytes() for file in files}
    current_digests = {name: content_digest(content) for name, content in templates.items()}

    manifest_path = course / TEMPLATE_MANIFEST
    recorded_digests = {}
    if manifest_path.is_file():
        recorded_entries = json.loads(manifest_path.read_bytes())["files"]
        recorded_digests = {name: entry["digest"] for name, entry in recorded_entries.items()}
    if recorded_digests == current_digests:
        return False

    entries = {name: make_manifest_entry(name, content) for name, content in templates.items()}
    manifest_path.parent.mkdir(exist_ok=True)
    manifest_path.write_bytes(encode_manifest(Manifest(entries, "")))
    return True


if __name__ == "__main__":
    text = "".join(f"{digest}  {name}\n" for name, digest in compute_digests().items())
    DIGESTS.write_text(text, encoding="utf-8", newline="\n")
    update_template_manifest(EXERCISES.parent)
