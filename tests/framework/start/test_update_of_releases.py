"""Folders of the releases that kept no record are brought up to date by the installed package."""

import io
import subprocess
import tarfile

import pytest

from tests.framework.commands import ROOT
from tests.framework.start.test_place import installed  # noqa: F401

pytestmark = pytest.mark.slow
WORK = b"\n\ndef my_helper():\n    return 42\n"


@pytest.fixture
def student(installed, request):  # noqa: F811
    """Return a folder with exercises and texts of a release, and what types commands in it."""
    home, typed = installed
    words = ["git", "archive", request.param, "exercises", "docs/lectures/*.md"]
    packed = subprocess.run(words, cwd=ROOT, capture_output=True)
    if packed.returncode:
        pytest.skip("the history of the project is not here")
    with tarfile.open(fileobj=io.BytesIO(packed.stdout)) as archive:
        for member in (member for member in archive if member.isfile()):
            (home / member.name).parent.mkdir(parents=True, exist_ok=True)
            (home / member.name).write_bytes(archive.extractfile(member).read())
    return home, typed


@pytest.mark.parametrize("student", ["1392694", "791e26b"], indirect=True)
@pytest.mark.parametrize("is_told", [True, False])
def test_untouched_files_are_replaced_and_work_is_merged(student, is_told):
    home, typed = student
    worked = [home / "exercises" / name for name in ("exercise7.py", "emulators.py")]
    worked = [file for file in worked if file.exists()]
    for file in worked:
        file.write_bytes(file.read_bytes() + WORK)
    if is_told:
        assert "\n  docs/lectures/04.md\n" in typed("new")
    assert "merged    exercises/" in typed("new", "--update")
    for file in [*home.glob("exercises/*.py"), *home.glob("docs/lectures/*.md")]:
        given = (ROOT / file.relative_to(home)).read_bytes()
        assert file.read_bytes() == given + WORK * (file in worked), file
    assert "newer" not in typed("new")
