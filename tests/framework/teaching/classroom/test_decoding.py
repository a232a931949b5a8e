"""A file that somebody has saved is read in its encoding, or refused with the cause."""

import pytest

from emulators.teaching.classroom.decoding import UnknownEncoding, decode_file

NAMES = ["Søren Ærø", "Jürgen Weiß", "Łucja Żółć", "Çağrı Şahin", "李明"]


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize(
    ("mark", "encoding"),
    [("", "utf_8"), ("\ufeff", "utf_8"), ("\ufeff", "utf_16_le"), ("\ufeff", "utf_16_be")],
)
def test_unicode_keeps_its_mark_and_byte_order(name, mark, encoding):
    text = f"{mark}name,points\n{name},4\n"
    assert decode_file(text.encode(encoding), "a.csv") == (text, encoding)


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
    assert decode_file(text.encode(encoding), "a.csv") == (text, encoding)


@pytest.mark.parametrize("content", ["Åse".encode("mac_roman"), b"\xef\xbb\xbfS\xf8ren"])
def test_an_unknown_encoding_is_refused(content):
    with pytest.raises(UnknownEncoding, match=r"a\.csv is not in UTF-8"):
        decode_file(content, "a.csv")


@pytest.mark.parametrize("content", [b"PK\3\4\0\0", b"\x81\0", "a".encode("utf-32")])
def test_a_binary_file_has_no_text(content):
    assert decode_file(content, "a.csv") is None
