"""Makes lectures/released: what the releases without a record of given files gave to students.

Usage: `python -m tests.contract.make_given_records`. Later releases need none.
"""

from __future__ import annotations

import io
import re
import subprocess
import tarfile

from emulators.course.manifest import Manifest, encode_manifest, make_manifest_entry
from tests.contract.published import FOLDER

ROOT = FOLDER.parents[1]
RECORDS = {"1392694": "1-1392694.json", "791e26b": "2-791e26b.json"}
GIVEN = re.compile(
    r"(emulators|exercises|ex9data|docs|tests/lectures)/.*"
    r"|exercise_runner\w*\.py|README\.md|requirements\.txt|\.gitignore"
)
"""What `new` copied, and what else a handout replaces in a copy of the whole project."""
MERGED = re.compile(r"(exercises|networks)/.*")
SCENARIOS = "emulators/network/scenarios/"


def files_of(commit: str) -> dict[str, bytes]:
    """Return the files that a student of a release may have, by their paths."""
    packed = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
    with tarfile.open(fileobj=io.BytesIO(packed)) as archive:
        members = (file for file in archive if file.isfile() and GIVEN.fullmatch(file.name))
        files = {file.name: archive.extractfile(file).read() for file in members}
    scenarios = [name for name in files if name.startswith(SCENARIOS)]
    return files | {name.replace(SCENARIOS, "networks/"): files[name] for name in scenarios}


def main() -> None:
    for commit, record in RECORDS.items():
        known = {
            name: make_manifest_entry(name, content) for name, content in files_of(commit).items()
        }
        files = {
            name: file if MERGED.fullmatch(name) else file._replace(packed="")
            for name, file in known.items()
        }
        (ROOT / "lectures" / "released" / record).write_bytes(
            encode_manifest(Manifest(files, version="1.0"))
        )


if __name__ == "__main__":
    main()
