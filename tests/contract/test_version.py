"""The version number, by which pip and `new --update` know what is newer."""

from packaging.version import Version

from emulators import __version__
from tests.contract.published import RELEASES, VERSIONS


def test_every_release_has_its_version_number():
    assert set(VERSIONS) == {file.name.split(".")[0] for file in RELEASES.glob("*.tar.xz")}


def test_the_version_is_above_that_of_every_release():
    assert Version(__version__) > max(map(Version, VERSIONS.values())), "raise __version__"
