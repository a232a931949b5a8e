"""A site that is published again reuses what it has compressed, and equals a fresh one."""

import io
import lzma
import zipfile

import pytest

from emulators.teaching.handout import site_python
from emulators.teaching.handout.site_python import build_python_files
from tests.framework.teaching.handout.courses import without_python

FIRST_WEEK = {
    "emulators/Device.py": b"the framework",
    "lectures/book.txt": b"a long book " * 50_000,
    "lectures/lecture1.py": b"the first lecture",
}
SECOND_WEEK = FIRST_WEEK | {"lectures/lecture2.py": b"the second lecture"}


@pytest.fixture
def compressed(tmp_path, monkeypatch):
    """The contents that have been compressed so far."""
    contents = []
    compress = site_python._compress

    def note_and_compress(content):
        contents.append(content)
        return compress(content)

    without_python(tmp_path / "python", monkeypatch)
    monkeypatch.setattr(site_python, "_compress", note_and_compress)
    return contents


def publish(handout, site):
    files = build_python_files(handout, site)
    site.mkdir(exist_ok=True)
    for name, content in files.items():
        (site / name).write_bytes(content)
    return files


def test_streams_form_one_archive(tmp_path, compressed):
    files = publish(FIRST_WEEK, tmp_path / "site")
    with zipfile.ZipFile(io.BytesIO(lzma.decompress(files["framework.zip.xz"]))) as archive:
        assert {name: archive.read(name) for name in FIRST_WEEK} == FIRST_WEEK


@pytest.mark.very_slow
def test_unchanged_parts_are_not_compressed_again(tmp_path, compressed):
    publish(FIRST_WEEK, tmp_path / "site")
    compressed.clear()
    publish(SECOND_WEEK, tmp_path / "site")
    contents = b"".join(compressed)
    assert b"the second lecture" in contents
    assert b"the framework" not in contents
    assert b"a long book" not in contents


@pytest.mark.very_slow
def test_withdrawn_lecture_leaves_no_trace(tmp_path, compressed):
    publish(SECOND_WEEK, tmp_path / "site")
    assert publish(FIRST_WEEK, tmp_path / "site") == publish(FIRST_WEEK, tmp_path / "fresh")


DAMAGES = {
    "cut short": lambda content: content[:-4],
    "overwritten": lambda content: content[:40] + b"oops" + content[44:],
    "extended": lambda content: content + b"oops",
    "other settings": lambda content: lzma.compress(lzma.decompress(content), preset=0),
}


@pytest.mark.slow
@pytest.mark.parametrize("damage", DAMAGES)
def test_damaged_files_are_replaced(tmp_path, compressed, damage):
    fresh_files = publish(FIRST_WEEK, tmp_path / "site")
    for file in (tmp_path / "site").glob("*.xz"):
        file.write_bytes(DAMAGES[damage](file.read_bytes()))
    assert publish(FIRST_WEEK, tmp_path / "site") == fresh_files
