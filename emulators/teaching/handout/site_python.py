"""Fetches Pyodide, which is Python for browsers, and packs it with the course for a web site.

The large files are compressed with xz and unpacked by the page, so the web server needs no setup.
The browser's side is web/site/src/python/loading.ts.

Compressing takes most of the time of a build. But an xz file may be a series of independent
streams, so a build copies each stream of the earlier site whose content has not changed.
"""

from __future__ import annotations

import contextlib
import io
import json
import lzma
import shutil
import subprocess
import tarfile
import zipfile
from collections.abc import Mapping, Sequence
from itertools import pairwise
from pathlib import Path

from emulators.execution.course.manifest import Manifest, encode_manifest, make_manifest_entry
from emulators.execution.course.templates.unedited import TEMPLATE_MANIFEST
from emulators.support.base.clutter import find_paths
from emulators.support.base.files import temporary_folder
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.progress import Progress
from emulators.support.bootstrap.required_packages import SetupError
from emulators.support.bootstrap.virtualenv import pip_install_into
from emulators.teaching.handout.site_edition import PAGE_FOLDER

PYODIDE = "pyodide@314.0.8"
"""The npm package with Python for browsers."""
MSGSPEC = ("msgspec==0.23.0", "pyemscripten_2026_0_wasm32", "3.14")
"""The only package that the framework needs there: its requirement, and the platform and the
Python version of its wheel. Both must match `PYODIDE`."""
_OMITTED_LIBRARY_PREFIXES = (
    "_pyrepl/",
    "doctest",
    "encodings/cp1",
    "encodings/cp7",
    "encodings/cp8",
    "encodings/cp9",
    "encodings/iso",
    "encodings/koi8",
    "encodings/mac_",
    "ftplib",
    "idlelib/",
    "imaplib",
    "mailbox",
    "poplib",
    "pydoc",
    "smtplib",
    "sqlite3/",
    "wsgiref/",
    "xmlrpc/",
)
"""Rarely used parts of the standard library, which are left out to speed up the first visit."""
_LARGE_FILE_BYTES = 500_000
"""A larger file of the course gets a stream of its own."""
_XZ_HEADER_BYTES = 24
"""The length of the headers of a stream and its first block, which state the settings."""


def build_python_files(given: Mapping[str, bytes], site: Path) -> dict[str, bytes]:
    """Return the site's files that run Python, with what it needs of the `given` handout files.

    An earlier edition in the folder `site` saves time, but does not change the result.
    """
    with temporary_folder() as folder:
        with Progress("Fetching Python for browsers"):
            pyodide_folder = _fetch_python(folder)
        with Progress("Compressing Python and the course"):
            return _pack_python(given, pyodide_folder, site)


def _fetch_python(folder: Path) -> Path:
    """Put Pyodide into a folder, and msgspec into its subfolder `packages`. Return the folder."""
    with tarfile.open(_download_pyodide(folder)) as archive:
        for member in archive:
            if member.isfile() and (stream := archive.extractfile(member)):
                (folder / Path(member.name).name).write_bytes(stream.read())
    requirement, platform, python_version = MSGSPEC
    options = ("--platform", platform, "--python-version", python_version, "--only-binary=:all:")
    try:
        pip_install_into(folder / "packages", requirement, *options)
    except SetupError as error:
        raise UsageError(str(error)) from None
    return folder


def _download_pyodide(folder: Path) -> Path:
    """Download Pyodide's npm package into an empty folder, and return the path of the archive."""
    npm = shutil.which("npm")
    if npm is None:
        raise UsageError(
            "site needs npm to fetch Python for browsers: install Node.js, then try again"
        )
    process = subprocess.run(
        [npm, "pack", PYODIDE, "--silent", "--prefer-offline"],
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
    )
    archive = next(folder.glob("*.tgz"), None)
    if process.returncode != 0 or archive is None:
        output = (process.stderr or process.stdout).strip()
        reason = output.splitlines()[-1] if output else "no reason given"
        raise UsageError(f"npm cannot fetch {PYODIDE}: {reason}")
    return archive


def _pack_python(handout: Mapping[str, bytes], folder: Path, site: Path) -> dict[str, bytes]:
    """Compress Pyodide, its standard library and the course into the files that a browser loads."""
    lock = json.loads((folder / "pyodide-lock.json").read_text("utf-8"))
    lock["packages"] = {}  # so that Pyodide never tries to fetch one
    full_library = (folder / "python_stdlib.zip").read_bytes()
    library = _repack_uncompressed(full_library, _OMITTED_LIBRARY_PREFIXES)
    parts_by_file = {
        "pyodide.js.xz": [(folder / "pyodide.mjs").read_bytes()],
        "pyodide.asm.js.xz": [(folder / "pyodide.asm.mjs").read_bytes()],
        "pyodide.asm.wasm.xz": [(folder / "pyodide.asm.wasm").read_bytes()],
        "python_stdlib.zip.xz": [library],
        "framework.zip.xz": _zip_framework(handout, folder / "packages"),
    }
    files = {name: _compress_parts(parts, site / name) for name, parts in parts_by_file.items()}
    return files | {"pyodide-lock.json": json.dumps(lock).encode()}


def _zip_framework(handout: Mapping[str, bytes], packages_folder: Path) -> list[bytes]:
    """Return an uncompressed zip archive of the installed packages and the handout's code.

    It is cut into parts that change independently: top-level folders, large files, and the index.
    """
    members = {name: content for name, content in handout.items() if _is_needed_to_run(name)}
    # A student's program overwrites its template, which is still needed to recognize provided code.
    templates = {
        name: make_manifest_entry(name, content)
        for name, content in handout.items()
        if name.startswith("exercises/")
    }
    members[TEMPLATE_MANIFEST] = encode_manifest(Manifest(templates, version=""))
    for path in find_paths(packages_folder, "**/*"):
        if path.is_file() and "__pycache__" not in path.parts:
            members[path.relative_to(packages_folder).as_posix()] = path.read_bytes()
    buffer = io.BytesIO()
    part_starts = []
    previous_part = None
    with zipfile.ZipFile(buffer, "w") as archive:
        for name, content in members.items():
            is_zip = name.endswith(".zip") and zipfile.is_zipfile(io.BytesIO(content))
            raw_content = _repack_uncompressed(content) if is_zip else content
            part = name if len(raw_content) > _LARGE_FILE_BYTES else name.partition("/")[0]
            if part != previous_part:
                part_starts.append(buffer.tell())
                previous_part = part
            archive.writestr(zipfile.ZipInfo(name), raw_content)
        part_starts.append(buffer.tell())
    archive_bytes = buffer.getvalue()
    return [archive_bytes[start:end] for start, end in pairwise([*part_starts, len(archive_bytes)])]


def _is_needed_to_run(name: str) -> bool:
    """Return whether Python in the browser may need this file of a handout."""
    is_documentation = name.startswith("docs/") and name.endswith((".md", ".png", ".svg"))
    is_captioned_run = name.endswith(("watch.toml", "watch.json"))
    is_page_file = name.startswith(PAGE_FOLDER)
    return not (is_documentation or is_captioned_run or is_page_file)


def _repack_uncompressed(archive: bytes, omitted_prefixes: tuple[str, ...] = ()) -> bytes:
    """Rewrite a zip archive without compression, and without the files that have certain prefixes.

    Compressing the archive as a whole afterward saves more than compressing each file does.
    """
    buffer = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(archive)) as source, zipfile.ZipFile(buffer, "w") as target:
        for name in source.namelist():
            if not name.startswith(omitted_prefixes):
                target.writestr(zipfile.ZipInfo(name), source.read(name))
    return buffer.getvalue()


def _compress_parts(parts: Sequence[bytes], earlier_file: Path) -> bytes:
    """Return an xz file with a stream for each part, copied from `earlier_file` if that has it."""
    earlier_streams = _read_streams(earlier_file)
    return b"".join(earlier_streams.get(part) or _compress(part) for part in parts)


def _read_streams(file: Path) -> dict[bytes, bytes]:
    """Return the streams of an xz file by their content, up to the first that we cannot reuse.

    That is one that is damaged or has other settings, which the page may be unable to unpack.
    """
    streams = {}
    header = _compress(b"any content")[:_XZ_HEADER_BYTES]
    with contextlib.suppress(OSError, lzma.LZMAError):
        rest = file.read_bytes()
        while rest.startswith(header):
            decompressor = lzma.LZMADecompressor()
            content = decompressor.decompress(rest)
            if not decompressor.eof:
                break
            streams[content] = rest.removesuffix(decompressor.unused_data)
            rest = decompressor.unused_data
    return streams


def _compress(content: bytes) -> bytes:
    return lzma.compress(content, check=lzma.CHECK_CRC32, preset=9)
