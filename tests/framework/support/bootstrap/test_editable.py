"""The editable install that `pip install -e .` and `uv run` make of a checkout."""

import subprocess
import sys
import zipfile
from pathlib import Path

from hatchling.builders.wheel import WheelBuilder

from tests.framework.command_line import ROOT

PRINT_LOCATIONS = """
import site, sys
site.addsitedir(sys.argv[1])
import exercise_runner_pytest
from emulators.support.bootstrap.file_locations import PACKAGE_DIR, PROVIDED_COURSE_DIR
print(PACKAGE_DIR, PROVIDED_COURSE_DIR, exercise_runner_pytest.__file__, sep="\\n")
"""


def test_an_editable_install_uses_the_checkout_and_no_copies(tmp_path: Path) -> None:
    [wheel] = WheelBuilder(str(ROOT)).build(directory=str(tmp_path), versions=["editable"])
    site_packages = tmp_path / "site-packages"
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(site_packages)

    # -I and -S leave the wheel as the only way to the framework.
    command = [sys.executable, "-I", "-S", "-Xutf8", "-c", PRINT_LOCATIONS, str(site_packages)]
    printed = subprocess.check_output(command, encoding="utf-8")
    locations = [Path(line) for line in printed.splitlines()]
    assert locations == [ROOT / "emulators", ROOT, ROOT / "exercise_runner_pytest.py"]
