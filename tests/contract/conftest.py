"""These tests need the same tools as the framework's other tests, and the stored files."""

import tarfile

import pytest

from tests.required_tools import require_tools

PORTED_IMPORTS = {
    b"emulators.monitor.actions import": b"emulators.monitor.protocol_actions import",
    b"emulators.monitor.protocol import": b"emulators.monitor.suzuki_kasami import",
    b"emulators.monitor.timing import": b"emulators.monitor.protocol_actions import",
}
"""A recording is data, but its program is not. CHANGELOG.md tells users to make these edits."""


def pytest_configure(config):
    require_tools(config)


@pytest.fixture(scope="session")
def stored(tmp_path_factory):
    """A folder with what each release has stored, by its version. Tests must not change it."""
    from tests.contract.helpers import ARCHIVE  # needs the tools

    folder = tmp_path_factory.mktemp("stored")
    with tarfile.open(ARCHIVE) as archive:
        for member in archive:
            content = archive.extractfile(member).read()
            if member.name.endswith(".py"):
                for old, new in PORTED_IMPORTS.items():
                    content = content.replace(old, new)
            elif member.name.startswith("0/lecture-9"):  # These name the folder of their books.
                content = content.replace(b"HERE", (folder / "0").as_posix().encode())
            file = folder / member.name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(content)
    return folder
