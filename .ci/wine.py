#!/usr/bin/env python3
"""Python for Windows, under Wine on x86-64 Linux. It needs `wine` and `micromamba`.

    python3 .ci/wine.py install [--tests]   gets Python and wheels; with --tests those of the tests
    python3 .ci/wine.py python ARGUMENTS    runs it in the current folder

All is kept in the user's cache folder. Use a copy of the project: its `.venv` is one of Windows.
"""

import contextlib
import os
import platform
import shutil
import struct
import subprocess
import sys
from pathlib import Path

PROJECT = Path(__file__).resolve().parents[1]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "teaching-framework-wine")
DRIVE = CACHE / "prefix" / "drive_c"
PYTHON = DRIVE / "Python" / "python.exe"
VERSION = "3.12"

WHEELS = (
    *("pip", "greenlet", "msgspec", "psutil", "tqdm", "colorama"),
    *("markdown-it-py", "mdit-py-plugins", "PyQt6==6.7.*"),
)
"""A later Qt needs a library that Wine 8 lacks."""
WHEELS_OF_TESTS = ("-rrequirements.txt", "-rtests/requirements.txt", "ansicon", "jinxed", "tzdata")
"""pip judges markers by the system on which it runs, so what only Windows needs is named."""

WITHOUT_WHAT_WINE_LACKS = """\
import _winapi, sys

del _winapi.CopyFile2
sys.modules["_wmi"] = None


def keep_qt_from_the_settings_of_the_desktop(event, arguments):
    if event == "import" and arguments[0] == "PyQt6.QtWidgets" and arguments[1] is None:
        from PyQt6.QtGui import QGuiApplication

        QGuiApplication.setDesktopSettingsAware(False)


sys.addaudithook(keep_qt_from_the_settings_of_the_desktop)
"""


def environment():
    """Return the variables for Wine, without those that describe the Python of Linux."""
    of_linux = ("PIP_", "PYTHON", "VIRTUAL_ENV", "TMPDIR", "TERM")
    return {
        **{name: value for name, value in os.environ.items() if not name.startswith(of_linux)},
        "LC_ALL": "C.UTF-8",
        "WINEPREFIX": str(DRIVE.parent),
        "WINEDEBUG": "-all",
        # The C library that comes with Python; no .NET, browser, menu entries or crash dialog.
        "WINEDLLOVERRIDES": "ucrtbase=n,b;mscoree,mshtml,winemenubuilder.exe,winedbg.exe=",
        "PIP_NO_INDEX": "1",
        "PIP_FIND_LINKS": r"C:\wheels",
    }


def install(for_tests):
    """Make a Wine prefix with Python in it, unless it is there, and download the wheels."""
    if platform.machine() != "x86_64":
        sys.exit("Wine needs an x86-64 processor")
    if missing := [name for name in ("wine", "micromamba") if not shutil.which(name)]:
        sys.exit(f"{' and '.join(missing)} could not be found")
    finished = PYTHON.parent / "Lib" / "sitecustomize.py"
    if not finished.exists():
        _make_prefix()
        _get_python()
        (DRIVE / "windows" / "system32" / "bcryptprimitives.dll").write_bytes(_random_library())
    finished.write_text(WITHOUT_WHAT_WINE_LACKS, encoding="utf-8")
    download = [sys.executable, "-m", "pip", "download", "--quiet", "--dest", DRIVE / "wheels"]
    download += ["--platform=win_amd64", f"--python-version={VERSION}", "--only-binary=:all:"]
    subprocess.run([*download, *WHEELS, *WHEELS_OF_TESTS * for_tests], cwd=PROJECT, check=True)


def _make_prefix():
    shutil.rmtree(CACHE, ignore_errors=True)
    CACHE.mkdir(parents=True)
    for command in ("wine wineboot --init", "wine winecfg -v win10", "wineserver --wait"):
        subprocess.run(command.split(), env={**environment(), "DISPLAY": ""}, check=True)


def _get_python():
    home = PYTHON.parent
    options = ["--yes", "--quiet", "--platform=win-64", "--override-channels", "-cconda-forge"]
    packages = [f"python={VERSION}", "pip"]
    subprocess.run(["micromamba", "create", *options, "--prefix", home, *packages], check=True)
    # micromamba puts pip where the Python of Linux would look.
    shutil.copytree(home / "lib" / f"python{VERSION}", home / "Lib", dirs_exist_ok=True)
    shutil.rmtree(home / "lib")


def _random_library():
    """Return a DLL that Wine 8 lacks, and that code in Rust needs, such as cryptography's.

    It has no code: its one export, ProcessPrng, is forwarded to an older function of Windows.
    """
    base, size = 0x1000, 0x200  # of its only section
    # The directory of exports, its three tables with one entry each, and two names.
    exports = struct.pack("<12x7I", base + 52, 1, 1, 1, base + 40, base + 44, base + 48)
    exports += struct.pack("<3I", base + 64, base + 52, 0)
    exports += b"ProcessPrng\0advapi32.SystemFunction036\0"
    headers = struct.pack("<2s58xI4s2H12x2H", b"MZ", 64, b"PE", 0x8664, 1, 240, 0x2022)
    headers += struct.pack(
        "<H22xQ2I8xH6x2I4x2H", 0x20B, 1 << 32, base, size, 6, 2 * base, size, 3, 0x140
    )
    headers += struct.pack("<36x3I120x", 16, base, len(exports))
    headers += struct.pack("<8s4I12xI", b".edata", size, base, size, size, 0x40000040)
    return headers.ljust(size, b"\0") + exports.ljust(size, b"\0")


@contextlib.contextmanager
def desktop():
    """Context manager: keep Wine's desktop open.

    Wine starts it for the first program that asks, whose pipes it would inherit and never close.
    """
    code = "import ctypes; ctypes.windll.user32.GetDesktopWindow(); input('\\n')"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(["wine", PYTHON, "-c", code], env=environment(), **pipes) as keeper:
        keeper.stdout.readline()
        yield


def start(*arguments, **options):
    """Start Python with its output in a pipe: it cannot use a file of Linux as a stream."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    return subprocess.Popen(["wine", PYTHON, *arguments], env=environment(), **pipes, **options)


def main():
    """Do what was typed; return the exit status."""
    match sys.argv[1:]:
        case ["install"] | ["install", "--tests"]:
            try:
                install("--tests" in sys.argv)
            except subprocess.CalledProcessError as error:
                return str(error)
            return 0
        case ["python", *arguments] if PYTHON.exists():
            with desktop(), start(*arguments) as process:
                while output := process.stdout.read1():
                    os.write(sys.stdout.fileno(), output)
            return process.returncode
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main())
