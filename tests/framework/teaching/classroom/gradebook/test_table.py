"""The gradebook is read often, but parsed only when it has changed."""

from unittest.mock import Mock

from emulators.teaching.classroom.gradebook.table import read_gradebook
from emulators.teaching.classroom.sheets import reading


def test_unchanged_gradebook_is_parsed_once(tmp_path, monkeypatch):
    parse = Mock(wraps=reading.DelimitedTable)
    monkeypatch.setattr(reading, "DelimitedTable", parse)
    gradebook = tmp_path / "grades.csv"
    gradebook.write_text("submission,total\nida,7\n")
    assert read_gradebook(gradebook) == read_gradebook(gradebook)
    assert parse.call_count == 1


def test_edited_gradebook_is_read_anew(tmp_path):
    gradebook = tmp_path / "grades.csv"
    for total in ("7", "8"):
        gradebook.write_text(f"submission,total\nida,{total}\n")
        assert read_gradebook(gradebook) == [{"submission": "ida", "total": total}]
