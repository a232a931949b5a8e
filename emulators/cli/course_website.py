"""Command `site`: writes the course as a web site, in which Python runs in the browser."""

from __future__ import annotations

import hashlib
import inspect
import io
import json
import lzma
import shutil
import subprocess
import sys
import tarfile
import webbrowser
import zipfile
from collections.abc import Iterator
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

from emulators.cli.option_types import path
from emulators.cli.parser import Parser, confirm, simple_parser
from emulators.course.catalog import LECTURES
from emulators.Device import Device
from emulators.files import temporary_folder, write_whole
from emulators.grading import suites
from emulators.Medium import Medium
from emulators.page.export_formats import write
from emulators.page.repeated_run import run_again
from emulators.runs.config import RunConfig
from emulators.start.file_locations import ORIGINALS, PACKAGE, PROGRAM
from emulators.start.required_packages import SetupError
from emulators.start.virtualenv import pip_install_into
from emulators.usage_error import UsageError

PYODIDE = "pyodide@314.0.8"
"""The npm package with Python for browsers …"""
MSGSPEC = ("msgspec==0.23.0", "pyemscripten_2026_0_wasm32", "3.14")
"""… and the one package that the framework needs there, made for that Python."""
_PLAIN = ("pyodide.mjs", "pyodide.asm.mjs")
_NOT_IN_A_BROWSER = ("monitor/", "course/files/", "page/site/")
_RARELY_NEEDED = (
    *(f"{name}/" for name in ("_pyrepl", "idlelib", "sqlite3", "wsgiref", "xmlrpc")),
    *(f"encodings/{name}" for name in ("cp1", "cp7", "cp8", "cp9", "iso", "koi8", "mac_")),
    *("doctest", "ftplib", "imaplib", "mailbox", "poplib", "pydoc", "smtplib"),
)
"""Parts of the standard library that are left out, so that the first visit is short."""
_MARK = "course.json"


def main(arguments: list[str]) -> int:
    """Write the site, and show it in a browser if that was asked for."""
    options = _parser().read(arguments)
    if options.folder is None and not options.open:
        raise UsageError(f"site needs a folder, as in: {PROGRAM} site my-course; or --open")
    with temporary_folder() as temporary:
        folder: Path = options.folder or temporary / "site"
        _check(folder)
        try:
            size = write_site(folder)
        except OSError as error:
            where = error.filename or folder
            raise UsageError(f"cannot write {where}: {error.strerror or error}") from None
        confirm(
            options, f"The course is in {folder.resolve()}: {size / 1e6:.1f} MB for any web server"
        )
        return _serve(folder) if options.open else 0


def _check(folder: Path) -> None:
    if folder.exists() and not folder.is_dir():
        raise UsageError(f"{folder} is a file; the site needs a folder")
    if folder.is_dir() and any(folder.iterdir()) and not (folder / _MARK).is_file():
        raise UsageError(f"{folder} has other files in it; name a new folder")


def write_site(folder: Path) -> int:
    """Write all files of the site, and return how many bytes they have."""
    with temporary_folder() as temporary:
        python = _fetch_python(temporary)
        folder.mkdir(parents=True, exist_ok=True)
        (folder / _MARK).touch()  # so that the folder is known again if this is interrupted
        for name in _PLAIN:
            _copy(python / name, folder / name)
        lock = json.loads((python / "pyodide-lock.json").read_text("utf-8"))
        lock["packages"] = {}  # none is fetched later
        _write_json(folder / "pyodide-lock.json", lock)
        _compress((python / "pyodide.asm.wasm").read_bytes(), folder / "pyodide.asm.wasm.xz")
        _compress(_stored(python / "python_stdlib.zip"), folder / "python_stdlib.zip.xz")
        framework = io.BytesIO()
        with zipfile.ZipFile(framework, "w") as archive:  # compressed as a whole
            for name, file in _files_of_python(python / "packages"):
                content = _stored(file) if file.suffix == ".zip" else file.read_bytes()
                archive.writestr(zipfile.ZipInfo(name), content)
        _compress(framework.getvalue(), folder / "framework.zip.xz")
    shutil.copytree(Path(PACKAGE, "page", "site"), folder, copy_function=_copy, dirs_exist_ok=True)
    pictures = Path(ORIGINALS, "docs", "lectures", "pictures")
    if pictures.is_dir():
        shutil.copytree(pictures, folder / "pictures", copy_function=_copy, dirs_exist_ok=True)
    example, _ = run_again(RunConfig(lecture=0, algorithm="PingPong", type="async", seed=7))
    write(example, folder / "example.html")
    return _write_course(folder)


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


def _files_of_python(packages: Path) -> Iterator[tuple[str, Path]]:
    """Return the files that Python has in the browser, each with its name there."""
    home = Path(ORIGINALS)
    folders = {
        "emulators/": Path(PACKAGE),
        **{
            f"{name}/": home / name
            for name in ("exercises", "ex9data", "lectures", "tests/lectures")
        },
        "": packages,
    }
    for below, folder in folders.items():
        for file in sorted(folder.rglob("*")):
            name = file.relative_to(folder).as_posix()
            left_out = below == "emulators/" and name.startswith(_NOT_IN_A_BROWSER)
            if file.is_file() and "__pycache__" not in name and not left_out:
                yield below + name, file


def _stored(archive: Path) -> bytes:
    """Return a zip archive with its files uncompressed: as a whole they become smaller."""
    stored = io.BytesIO()
    with zipfile.ZipFile(archive) as source, zipfile.ZipFile(stored, "w") as target:
        for name in source.namelist():
            if not name.startswith(_RARELY_NEEDED):
                target.writestr(zipfile.ZipInfo(name), source.read(name))
    return stored.getvalue()


def _compress(content: bytes, target: Path) -> None:
    write_whole(target, lzma.compress(content, check=lzma.CHECK_CRC32, preset=9))


def _copy(source: Path | str, target: Path | str) -> None:
    write_whole(Path(target), Path(source).read_bytes())


def _write_json(target: Path, value: object) -> None:
    write_whole(target, json.dumps(value).encode())


def _write_course(folder: Path) -> int:
    """Write the lectures and the list of all files as JSON; return the site's size in bytes."""
    home = Path(ORIGINALS)
    graded = suites.lectures()
    lectures = []
    for lecture in LECTURES.values():
        text = home / "docs" / "lectures" / f"{lecture.number:02}.md"
        file = f"{lecture.file}.py" if lecture.file else ""
        source = (home / "exercises" / file).read_text("utf-8") if file else ""
        lectures.append(
            {
                "number": lecture.number,
                "title": lecture.title,
                "text": text.read_text("utf-8"),
                "file": file,
                "source": source,
                "graded": lecture.number in graded,
                "algorithm": next(iter(lecture.networks), ""),
            }
        )
    others = sorted(one for one in folder.rglob("*") if one.is_file() and one.name != _MARK)
    digest = hashlib.sha256(json.dumps(lectures).encode())
    for other in others:
        digest.update(other.read_bytes())
    course = {"version": digest.hexdigest()[:16], "lectures": lectures, "names": _names()}
    _write_json(folder / _MARK, course)
    files = ["./", _MARK, *(other.relative_to(folder).as_posix() for other in others)]
    _write_json(folder / "files.json", files)
    return sum(one.stat().st_size for one in (*others, folder / _MARK))


def _names() -> dict[str, list[dict[str, str]]]:
    """Return the public names of `Device` and `Medium`, for code completion in the editor."""

    def names(owner: type[Any]) -> list[dict[str, str]]:
        found = []
        for name, value in inspect.getmembers(owner):
            if name.startswith("_"):
                continue
            sentence = (inspect.getdoc(value) or "").partition("\n\n")[0].replace("\n", " ")
            arguments = ""
            if inspect.isfunction(value):
                given = list(inspect.signature(value).parameters)[1:]
                arguments = f"({', '.join(given)})"
            found.append({"label": name, "detail": arguments, "info": sentence})
        return found

    return {"self": names(Device), "self.medium": names(Medium)}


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
    parser.add_argument("--open", action="store_true", help="serve it here, and show it")
    return parser
