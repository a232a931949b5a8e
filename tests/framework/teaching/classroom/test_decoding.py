"""A file that somebody has saved is read in its encoding, or not at all."""

import pytest

from emulators.teaching.classroom.decoding import decode_file
from emulators.teaching.classroom.downloads.archives import DownloadFile
from emulators.teaching.classroom.downloads.sources import convert_to_utf8
from emulators.teaching.classroom.downloads.systems import blackboard

NAMES = ["Søren Ærø", "Jürgen Weiß", "Łucja Żółć", "Çağrı Şahin", "李明"]


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize(
    ("mark", "encoding"),
    [("", "utf_8"), ("\ufeff", "utf_8"), ("\ufeff", "utf_16_le"), ("\ufeff", "utf_16_be")],
)
def test_unicode_keeps_its_mark_and_byte_order(name, mark, encoding):
    text = f"{mark}name,points\n{name},4\n"
    assert decode_file(text.encode(encoding)) == (text, encoding)


@pytest.mark.parametrize(
    ("text", "encoding"),
    [
        ("name;points\nSøren Ærø;4\n", "cp1252"),
        ("José,\nZoë Ü", "cp1252"),
        ("# Zoë Ü,\nÅse\nx = 1\n", "utf_8"),
        ("Åse,<meta charset=cp1252>", "utf_8"),
    ],
)
def test_a_text_need_not_look_like_prose(text, encoding):
    assert decode_file(text.encode(encoding)) == (text, encoding)


@pytest.mark.parametrize("content", ["Åse".encode("mac_roman"), b"\xef\xbb\xbfS\xf8ren"])
def test_an_unknown_encoding_gives_no_text(content):
    assert decode_file(content) is None


@pytest.mark.parametrize("content", [b"PK\3\4\0\0", b"\x81\0", "a".encode("utf-32")])
def test_a_binary_file_has_no_text(content):
    assert convert_to_utf8(content) is None


def test_a_receipt_with_a_null_byte_keeps_its_typed_text():
    text = b"Name: Ida Holm (iholm)\nSubmission Field:\nx = 1\nComments:\n\0"
    receipt = DownloadFile.from_bytes("Gossip_iholm_attempt_2027-01-08-10-00-00.txt", text)
    [upload] = blackboard.find_uploads([receipt])
    assert [file.read() for file in upload.items] == [b"<pre>x = 1</pre>"]
