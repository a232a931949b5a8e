"""Which exercise files are as they were published: what a student has changed is no test of ours.

`python3 -m tests.untouched` writes the digests anew, after a change of the published files; also
the copy of them by which given code is told from a student's own.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
from functools import cache
from pathlib import Path
from typing import Any

EXERCISES = Path(__file__).resolve().parents[1] / "exercises"
DIGESTS = Path(__file__).with_name("untouched.sha256")


@cache
def digests() -> dict[str, str]:
    """Return the digest of each exercise file, whatever its line breaks are."""
    files = sorted(EXERCISES.glob("*.py"), key=lambda file: (len(file.name), file.name))
    texts = {file.name: file.read_bytes().replace(b"\r\n", b"\n") for file in files}
    return {name: hashlib.sha256(text).hexdigest() for name, text in texts.items()}


def published() -> dict[str, str]:
    """Return the digests that are written down."""
    lines = DIGESTS.read_text(encoding="utf-8").splitlines()
    return {name: digest for digest, name in map(str.split, lines)}


def changed() -> list[str]:
    """Return the names of the exercise files that were changed or added."""
    known = published()
    return [name for name, digest in digests().items() if known.get(name) != digest]


def skip_changed() -> None:
    """Skip a test as soon as it reads or executes a file that a student has changed."""
    import pytest

    files = {str(EXERCISES / name): name for name in changed()}

    def leave_out(event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open" and "PYTEST_CURRENT_TEST" in os.environ:  # not to list what there is
            file = arguments[0]
        elif event == "compile":
            file = arguments[1]
        elif event == "exec":
            file = getattr(arguments[0], "co_filename", None)
        else:
            return
        if name := files.get(file):
            pytest.skip(f"exercises/{name} has changed", allow_module_level=True)

    if files:
        sys.addaudithook(leave_out)


def list_templates(course: Path) -> bool:
    """Write down the templates of a course; return whether any of them has changed."""
    from emulators.course.manifest import (
        Manifest,
        content_digest,
        encode_manifest,
        make_manifest_entry,
    )
    from emulators.course.provided_templates import TEMPLATE_MANIFEST

    texts = {f"exercises/{file.name}": file.read_bytes() for file in course.glob("exercises/*.py")}
    known = (
        json.loads((course / TEMPLATE_MANIFEST).read_bytes())["files"]
        if (course / TEMPLATE_MANIFEST).is_file()
        else {}
    )
    if {name: known[name]["digest"] for name in known} == {
        n: content_digest(texts[n]) for n in texts
    }:
        return False
    (course / TEMPLATE_MANIFEST).parent.mkdir(exist_ok=True)
    (course / TEMPLATE_MANIFEST).write_bytes(
        encode_manifest(Manifest({n: make_manifest_entry(n, texts[n]) for n in texts}, ""))
    )
    return True


if __name__ == "__main__":
    text = "".join(f"{digest}  {name}\n" for name, digest in digests().items())
    DIGESTS.write_text(text, encoding="utf-8", newline="\n")
    list_templates(EXERCISES.parent)
