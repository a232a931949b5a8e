"""Python for a web site: fetched, and packed with the files of the course that it needs."""

from __future__ import annotations

import io
import json
import lzma
import posixpath
import shutil
import subprocess
import tarfile
import zipfile
from collections.abc import Mapping
from pathlib import Path

from emulators.base.files import temporary_folder
from emulators.base.usage_error import UsageError
from emulators.bootstrap.progress import Progress
from emulators.bootstrap.required_packages import SetupError
from emulators.bootstrap.virtualenv import pip_install_into
from emulators.handout.site_edition import PAGE_FOLDER

PYODIDE = "pyodide@314.0.8"
"""The npm package with Python for browsers …"""
MSGSPEC = ("msgspec==0.23.0", "pyemscripten_2026_0_wasm32", "3.14")
"""… and the one package that the framework needs there, made for that Python."""
_MODULES = ("pyodide", "pyodide.asm")
_RARELY_NEEDED = (
    *(f"{name}/" for name in ("_pyrepl", "idlelib", "sqlite3", "wsgiref", "xmlrpc")),
    *(f"encodings/{name}" for name in ("cp1", "cp7", "cp8", "cp9", "iso", "koi8", "mac_")),
    *("doctest", "ftplib", "imaplib", "mailbox", "poplib", "pydoc", "smtplib"),
)
"""Parts of the standard library that are left out, so that the first visit is short."""


def build_python_files(given: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the files of Python for browsers, with the students' files that it needs."""
    with temporary_folder() as temporary:
        with Progress("Fetching Python for browsers"):
            python = _fetch_python(temporary)
        with Progress("Compressing Python and the course"):
            return _packed(given, python)


def _packed(given: Mapping[str, bytes], python: Path) -> dict[str, bytes]:
    lock = json.loads((python / "pyodide-lock.json").read_text("utf-8"))
    lock["packages"] = {}  # none is fetched later
    packages = python / "packages"
    inside = {name: content for name, content in given.items() if _is_needed(name)}
    for file in sorted(packages.rglob("*")):
        if file.is_file() and "__pycache__" not in file.parts:
            inside[file.relative_to(packages).as_posix()] = file.read_bytes()
    framework = io.BytesIO()
    with zipfile.ZipFile(framework, "w") as archive:  # compressed as a whole
        for name, content in inside.items():
            is_archive = zipfile.is_zipfile(io.BytesIO(content)) and name.endswith(".zip")
            archive.writestr(zipfile.ZipInfo(name), _stored(content) if is_archive else content)
    library = _stored((python / "python_stdlib.zip").read_bytes(), _RARELY_NEEDED)
    return {
        **{
            f"{name}.js.xz": _compressed((python / f"{name}.mjs").read_bytes()) for name in _MODULES
        },
        "pyodide-lock.json": json.dumps(lock).encode(),
        "pyodide.asm.wasm.xz": _compressed((python / "pyodide.asm.wasm").read_bytes()),
        "python_stdlib.zip.xz": _compressed(library),
        "framework.zip.xz": _compressed(framework.getvalue()),
    }


def _is_needed(name: str) -> bool:
    """Return whether a run in the browser can need a file of a handout."""
    is_to_read = name.startswith("docs/") and name.endswith((".md", ".png", ".svg"))
    is_to_watch = name.endswith(("watch.toml", "watch.json"))
    is_to_update = posixpath.dirname(name) == "lectures/released"
    return not (is_to_read or is_to_watch or is_to_update or name.startswith(PAGE_FOLDER))


def _fetch_python(folder: Path) -> Path:
    """Fetch Python for browsers and its packages; return the folder with them."""
    npm = shutil.which("npm")
    if npm is None:
        raise UsageError(
            "site needs npm to fetch Python for browsers: install Node.js, then try again"
        )
    fetched = subprocess.run(
        [npm, "pack", PYODIDE, "--silent", "--prefer-offline"],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    archive = next(folder.glob("*.tgz"), None)
    if fetched.returncode or archive is None:
        reason = (fetched.stderr or fetched.stdout).strip().splitlines() or ["no reason given"]
        raise UsageError(f"npm cannot fetch {PYODIDE}: {reason[-1]}")
    with tarfile.open(archive) as packed:
        for member in packed:
            if member.isfile() and (content := packed.extractfile(member)):
                (folder / Path(member.name).name).write_bytes(content.read())
    package, platform, version = MSGSPEC
    options = ("--platform", platform, "--python-version", version, "--only-binary=:all:")
    try:
        pip_install_into(folder / "packages", package, *options)
    except SetupError as error:
        raise UsageError(str(error)) from None
    return folder


def _stored(archive: bytes, left_out: tuple[str, ...] = ()) -> bytes:
    """Return a zip archive with its files uncompressed: as a whole they become smaller."""
    stored = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(archive)) as source, zipfile.ZipFile(stored, "w") as target:
        for name in source.namelist():
            if not name.startswith(left_out):
                target.writestr(zipfile.ZipInfo(name), source.read(name))
    return stored.getvalue()


def _compressed(content: bytes) -> bytes:
    return lzma.compress(content, check=lzma.CHECK_CRC32, preset=9)
