#!/usr/bin/env python3
"""Runs Python for Windows under Wine on x86-64 Linux. It needs `wine` and `micromamba`.

On Debian, also install `wine64-preloader`, or a start can fail at random.

    python3 .ci/wine.py install
    python3 .ci/wine.py python ARGUMENTS

The first command gets Python and wheels, with --tests also those of the tests. The second runs that
Python in the current folder.

Everything is stored in the user's cache folder. Work in a copy of the project, because its `.venv`
will be set up for Windows.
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
VERSION = "3.14"  # the newest that conda-forge has for Windows

WHEELS = (
    "pip",
    "greenlet",
    "msgspec",
    "psutil",
    "charset-normalizer",
    "tqdm",
    "colorama",
    "markdown-it-py",
    "mdit-py-plugins",
    "PyQt6==6.7.*",  # later versions need a library that Wine 8 lacks
)
TEST_WHEELS = ("-rrequirements.txt", "-rtests/requirements.txt", "ansicon", "jinxed", "tzdata")
"""pip evaluates markers for Linux here, so the packages that only Windows needs are listed."""

WINE_WORKAROUNDS = """\
import _winapi, sys

del _winapi.CopyFile2
sys.modules["_wmi"] = None


def keep_qt_from_the_settings_of_the_desktop(event, arguments):
    if event == "import" and arguments[0] == "PyQt6.QtWidgets" and arguments[1] is None:
        from PyQt6.QtGui import QGuiApplication

        QGuiApplication.setDesktopSettingsAware(False)


sys.addaudithook(keep_qt_from_the_settings_of_the_desktop)
"""
"""A sitecustomize.py that keeps Python and Qt from calling functions that Wine lacks."""


def build_environment():
    """Return the environment for Wine, without the variables that configure Python on Linux."""
    linux_prefixes = ("PIP_", "PYTHON", "VIRTUAL_ENV", "TMPDIR", "TERM")
    inherited_variables = {
        name: value for name, value in os.environ.items() if not name.startswith(linux_prefixes)
    }
    return {
        **inherited_variables,
        "LC_ALL": "C.UTF-8",
        "WINEPREFIX": str(DRIVE.parent),
        "WINEDEBUG": "-all",
        # Use Python's own C library, and turn off .NET, the browser, menus and the crash dialog.
        "WINEDLLOVERRIDES": "ucrtbase=n,b;mscoree,mshtml,winemenubuilder.exe,winedbg.exe=",
        "PIP_NO_INDEX": "1",
        "PIP_FIND_LINKS": r"C:\wheels",
    }


def install(*, for_tests):
    """Create a Wine prefix with Python in it, unless there is one, and download the wheels."""
    if platform.machine() != "x86_64":
        sys.exit("Wine needs an x86-64 processor")
    if missing_programs := [name for name in ("wine", "micromamba") if not shutil.which(name)]:
        sys.exit(f"{' and '.join(missing_programs)} could not be found")
    # This file is written last, so it also shows that an earlier installation was completed.
    sitecustomize = PYTHON.parent / "Lib" / "sitecustomize.py"
    if not sitecustomize.exists():
        _make_prefix()
        _install_python()
        (DRIVE / "windows" / "system32" / "bcryptprimitives.dll").write_bytes(_build_prng_library())
    sitecustomize.write_text(WINE_WORKAROUNDS, encoding="utf-8")
    _download_wheels(WHEELS + TEST_WHEELS if for_tests else WHEELS)


def _download_wheels(requirements):
    command = [sys.executable, "-m", "pip", "download", "--quiet", "--dest", DRIVE / "wheels"]
    command += ["--platform=win_amd64", f"--python-version={VERSION}", "--only-binary=:all:"]
    subprocess.run([*command, *requirements], cwd=PROJECT, check=True)


def _make_prefix():
    shutil.rmtree(CACHE, ignore_errors=True)
    CACHE.mkdir(parents=True)
    for command in ("wine wineboot --init", "wine winecfg -v win10", "wineserver --wait"):
        subprocess.run(command.split(), env={**build_environment(), "DISPLAY": ""}, check=True)


def _install_python():
    python_folder = PYTHON.parent
    options = ["--yes", "--quiet", "--platform=win-64", "--override-channels", "-cconda-forge"]
    packages = [f"python={VERSION}", "pip"]
    subprocess.run(
        ["micromamba", "create", *options, "--prefix", python_folder, *packages], check=True
    )


def _build_prng_library():
    """Return a bcryptprimitives.dll, which Wine 8 lacks and packages written in Rust need.

    It has no code: its one export, ProcessPrng, is forwarded to an older Windows function. The
    layout is that of the Portable Executable (PE) format, with a single section for the exports.
    """
    section_address = 0x1000  # also the alignment of sections in memory
    block_size = 0x200  # the headers and the section each fill one block of the file
    exports = _pack_export_section(section_address)
    headers = _pack_pe_headers(section_address, block_size, len(exports))
    return headers.ljust(block_size, b"\0") + exports.ljust(block_size, b"\0")


def _pack_export_section(address):
    """Return a PE export section that forwards ProcessPrng, to be loaded at `address`."""
    export_name = b"ProcessPrng\0"
    forwarding_target = b"advapi32.SystemFunction036\0"
    # A directory of 40 bytes is followed by three tables of one entry each, and the two strings.
    function_table = address + 40
    name_table = function_table + 4
    ordinal_table = name_table + 4
    name_address = ordinal_table + 4
    target_address = name_address + len(export_name)
    first_ordinal = function_count = name_count = 1

    directory = struct.pack("<12x4I", name_address, first_ordinal, function_count, name_count)
    directory += struct.pack("<3I", function_table, name_table, ordinal_table)
    tables = struct.pack("<3I", target_address, name_address, 0)
    return directory + tables + export_name + forwarding_target


def _pack_pe_headers(section_address, block_size, exports_size):
    """Return the headers of a 64-bit DLL whose only section holds its exports."""
    dos_header = struct.pack("<2s58xI", b"MZ", 64)  # ends with the offset of the next header
    file_header = struct.pack(
        "<4s2H12x2H",
        b"PE",
        0x8664,  # machine: x86-64
        1,  # number of sections
        240,  # size of the optional header, with its data directories
        0x2022,  # flags: an executable DLL that can handle large addresses
    )
    optional_header = struct.pack(
        "<H22xQ2I8xH6x2I4x2H",
        0x20B,  # format: PE32+
        1 << 32,  # preferred load address
        section_address,  # alignment in memory
        block_size,  # alignment in the file
        6,  # major version of the subsystem
        2 * section_address,  # size in memory
        block_size,  # size of the headers
        3,  # subsystem: console
        0x140,  # flags: relocatable, and compatible with non-executable data
    )
    directory_count = 16  # only the first one, for the exports, is used
    data_directories = struct.pack("<36x3I120x", directory_count, section_address, exports_size)
    section_header = struct.pack(
        "<8s4I12xI",
        b".edata",
        block_size,  # size in memory
        section_address,
        block_size,  # size in the file
        block_size,  # offset in the file
        0x40000040,  # flags: readable, initialized data
    )
    return dos_header + file_header + optional_header + data_directories + section_header


@contextlib.contextmanager
def keep_desktop_open():
    """Keep Wine's desktop open by running an idle program that uses it.

    Wine starts the desktop for the first program that needs it. The desktop inherits that program's
    pipes and never closes them, so it must not be a program whose output is read to the end.
    """
    code = "import ctypes; ctypes.windll.user32.GetDesktopWindow(); input('\\n')"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(["wine", PYTHON, "-c", code], env=build_environment(), **pipes) as keeper:
        keeper.stdout.readline()  # the prompt shows that the desktop is open
        yield


def start_python(*arguments, **options):
    """Start Python under Wine. Its output goes to a pipe, since it cannot use a Linux file."""
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    return subprocess.Popen(
        ["wine", PYTHON, *arguments], env=build_environment(), **pipes, **options
    )


def main():
    """Run the command on the command line, and return an exit status or an error message."""
    match sys.argv[1:]:
        case ["install"] | ["install", "--tests"]:
            try:
                install(for_tests="--tests" in sys.argv)
            except subprocess.CalledProcessError as error:
                return str(error)
            return 0
        case ["python", *arguments] if PYTHON.exists():
            with keep_desktop_open(), start_python(*arguments) as process:
                while output := process.stdout.read1():
                    os.write(sys.stdout.fileno(), output)
            return process.returncode
    print(__doc__, file=sys.stderr)
    return 2


if __name__ == "__main__":
    sys.exit(main())
