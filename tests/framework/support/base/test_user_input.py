"""Files that people write are read the same, whatever their editor has saved."""

import json

import pytest

from tests.framework.command_line import PING, command, refusal

TEXT = "# größer\n0 1\n1 2\n"


@pytest.mark.sampled(every=5)
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_a_text_is_read_whatever_its_encoding_and_line_ends(tmp_path, encoding, end):
    (tmp_path / "a.txt").write_bytes(TEXT.replace("\n", end).encode(encoding))
    ran = command(*PING, "--topology", tmp_path / "a.txt", "--json")
    assert json.loads(ran.out)["statistics"]["undeliverable"] == 1  # 0 and 2 are not connected


def test_a_code_page_is_not_guessed(tmp_path):
    (tmp_path / "a.txt").write_bytes(b"0 1\n" + TEXT.encode("cp1252"))
    told = refusal(*PING, "--topology", tmp_path / "a.txt")
    assert "a.txt, line 2 is not UTF-8: save the file as UTF-8" in told
