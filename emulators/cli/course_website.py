"""Command `site`: writes the course as a web site, in which Python runs in the browser."""

from __future__ import annotations

import contextlib
import hashlib
import io
import json
import lzma
import shutil
import subprocess
import sys
import tarfile
import webbrowser
import zipfile
from collections.abc import Mapping, Sequence
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import msgspec

from emulators.cli.chosen_lectures import add_lectures, chosen_lectures, in_words
from emulators.cli.option_types import path
from emulators.cli.parser import Parser, confirm, simple_parser
from emulators.files import temporary_folder, write_whole
from emulators.handout.site_content import content_files
from emulators.handout.student_files import student_files
from emulators.handout.template_points import solved_templates
from emulators.start.file_locations import PROGRAM
from emulators.start.progress import Progress
from emulators.start.required_packages import SetupError
from emulators.start.status_line import hidden
from emulators.start.virtualenv import pip_install_into
from emulators.usage_error import UsageError, warn

PYODIDE = "pyodide@314.0.8"
"""The npm package with Python for browsers …"""
MSGSPEC = ("msgspec==0.23.0", "pyemscripten_2026_0_wasm32", "3.14")
"""… and the one package that the framework needs there, made for that Python."""
_PLAIN = ("pyodide.mjs", "pyodide.asm.mjs")
_PAGE = "emulators/page/site/"
_NOT_IN_A_BROWSER = (_PAGE, "lectures/released/")
_RARELY_NEEDED = (
    *(f"{name}/" for name in ("_pyrepl", "idlelib", "sqlite3", "wsgiref", "xmlrpc")),
    *(f"encodings/{name}" for name in ("cp1", "cp7", "cp8", "cp9", "iso", "koi8", "mac_")),
    *("doctest", "ftplib", "imaplib", "mailbox", "poplib", "pydoc", "smtplib"),
)
"""Parts of the standard library that are left out, so that the first visit is short."""
_MARK = "course.json"
_LIST = "files.json"
_CONTENT = ("lectures/", "pictures/", "texts/")
_EXAMPLE = "example.html"


def main(arguments: list[str]) -> int:
    """Write the site, and show it in a browser if that was asked for."""
    options = _parser().read(arguments)
    if options.folder is None and not options.open:
        raise UsageError(f"site needs a folder, as in: {PROGRAM} site my-course; or --open")
    numbers = chosen_lectures(options.lectures)
    with temporary_folder() as temporary:
        folder: Path = options.folder or temporary / "site"
        _check(folder)
        try:
            size = write_site(folder, numbers)
        except OSError as error:
            where = error.filename or folder
            raise UsageError(f"cannot write {where}: {error.strerror or error}") from None
        what = f"{in_words(numbers)}, {size / 1e6:.1f} MB for any web server"
        confirm(options, f"The course is in {folder.resolve()}: {what}")
        for warning in solved_templates(numbers):
            warn(warning)
        with hidden():
            return _serve(folder) if options.open else 0


def _check(folder: Path) -> None:
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"{folder} is a file; the site needs a folder")
    is_taken = folder.is_dir() and any(file.name[0] != "." for file in folder.iterdir())
    if is_taken and not (folder / _MARK).is_file():
        raise UsageError(f"{folder} has other files in it; name a new folder")


def write_site(folder: Path, numbers: Sequence[int] | None = None) -> int:
    """Write the site with some lectures or all, and return how many bytes its files have."""
    numbers = numbers or chosen_lectures(None)
    with Progress("Collecting the files for students"):
        given, warnings = student_files(numbers)
    course, content = content_files(numbers, given)
    with temporary_folder() as temporary:
        with Progress("Fetching Python for browsers"):
            python = _fetch_python(temporary)
        with Progress("Compressing Python and the course"):
            files = _python_with(given, python)
    files |= {name.removeprefix(_PAGE): given[name] for name in given if name.startswith(_PAGE)}
    files |= content
    digest = hashlib.sha256(msgspec.json.encode(course))
    for name in sorted(files):
        digest.update(files[name])
    files[_MARK] = msgspec.json.encode({"version": digest.hexdigest()[:16], **course})
    _write_files(folder, files)
    for warning in warnings:
        warn(warning)
    return sum(map(len, files.values()))


def _write_files(folder: Path, files: Mapping[str, bytes]) -> None:
    """Write the files and their list, and remove those that only an earlier site had."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / _MARK).touch()  # so that the folder is known again if this is interrupted
    earlier = []
    with contextlib.suppress(OSError, msgspec.DecodeError):
        earlier = msgspec.json.decode((folder / _LIST).read_bytes(), type=list[str])
    for name in set(earlier) - set(files):
        is_ours = name.startswith(_CONTENT) or name == _EXAMPLE
        if is_ours and (folder / name).resolve().is_relative_to(folder.resolve()):
            (folder / name).unlink(missing_ok=True)
    write_whole(folder / _LIST, json.dumps(["./", *sorted(files)]).encode())
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        write_whole(folder / name, content)


def _python_with(given: Mapping[str, bytes], python: Path) -> dict[str, bytes]:
    """Return the files of Python for browsers, with the students' files that it needs."""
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
        **{name: (python / name).read_bytes() for name in _PLAIN},
        "pyodide-lock.json": json.dumps(lock).encode(),
        "pyodide.asm.wasm.xz": _compressed((python / "pyodide.asm.wasm").read_bytes()),
        "python_stdlib.zip.xz": _compressed(library),
        "framework.zip.xz": _compressed(framework.getvalue()),
    }


def _is_needed(name: str) -> bool:
    """Return whether a run in the browser can need a file of a handout."""
    is_to_read = name.startswith("docs/") and name.endswith((".md", ".png", ".svg"))
    is_to_watch = name.endswith(("watch.toml", "watch.json"))
    return not is_to_read and not is_to_watch and not name.startswith(_NOT_IN_A_BROWSER)


def _fetch_python(folder: Path) -> Path:
    """Fetch Python for browsers and its packages; return the folder with them."""
    npm = shutil.which("npm")
    if npm is None:
        raise UsageError(
            "site needs npm, to fetch Python for browsers: install Node.js, then try again"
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


class _Handler(SimpleHTTPRequestHandler):
    extensions_map = SimpleHTTPRequestHandler.extensions_map | {
        ".js": "text/javascript",
        ".mjs": "text/javascript",
        ".json": "application/json",
    }

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - its name there
        """Print nothing for each request."""


def _serve(folder: Path) -> int:
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(_Handler, directory=folder)) as server:
        address = f"http://127.0.0.1:{server.server_port}/"
        print(f"{address} shows it, until Ctrl-C ends this", flush=True)
        webbrowser.open(address)
        try:
            server.serve_forever()
        except KeyboardInterrupt:
            print(file=sys.stderr)
    return 0


def _parser() -> Parser:
    parser = simple_parser(
        "site",
        "Writes the course as static files: lectures, an editor, and Python in the "
        "browser. Any web server can serve them; nothing of what a student writes leaves the page.",
    )
    parser.add_argument("folder", type=path, nargs="?", metavar="FOLDER", help="a new folder")
    add_lectures(parser)
    parser.add_argument("--open", action="store_true", help="serve it here, and show it")
    return parser
