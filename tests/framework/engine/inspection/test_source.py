"""A source is read as Python reads it, and every failure to parse it is a `SyntaxError`."""

import gc
import time
import warnings
from concurrent.futures import ThreadPoolExecutor

import pytest

from emulators.engine.inspection.class_source import classes_in
from emulators.engine.inspection.device_classes import find_algorithms
from emulators.engine.inspection.lineage import lineage_names
from emulators.engine.inspection.source import (
    current_source_text,
    decode_source_leniently,
    parse_source,
    symbol_table_of,
    syntax_tree_or_empty,
)

TEXT = 'from emulators.Device import Device\nclass Größe(Device):\n    pattern = "\\d"\n'
SPELLINGS = {
    "plain": TEXT.encode(),
    "bom": TEXT.encode("utf-8-sig"),
    "windows": TEXT.replace("\n", "\r\n").encode(),
    "old mac": TEXT.replace("\n", "\r").encode(),
    "declared": f"# coding: latin-1\n{TEXT}".encode("latin-1"),
}
BROKEN = {
    "syntax": b"def f(:",
    "undeclared": TEXT.encode("latin-1"),
    "utf-16": TEXT.encode("utf-16"),
    "no such encoding": b"# coding: nonsense\n",
    "no text encoding": b"# coding: hex\n",
    "null": "x = 1\0",
    "surrogate": "x = '\ud800'",
    "deep": b"x = " + b"-" * 10_000 + b"1",
}


@pytest.mark.parametrize("source", SPELLINGS.values(), ids=list(SPELLINGS))
def test_every_reader_finds_the_same_class_without_a_warning(source, tmp_path):
    file = tmp_path / "program.py"
    file.write_bytes(source)
    assert decode_source_leniently(source).endswith(TEXT)
    assert current_source_text(str(file)).endswith(TEXT)
    assert find_algorithms(file) == list(classes_in(file)) == ["Größe"]
    assert lineage_names(file, "Größe") == ["Größe", "Device"]


@pytest.mark.parametrize("source", BROKEN.values(), ids=list(BROKEN))
def test_what_does_not_parse_is_a_syntax_error(source):
    for parser in (parse_source, symbol_table_of):
        with pytest.raises(SyntaxError):
            parser(source)
    assert syntax_tree_or_empty(source).body == []


def test_a_wrong_encoding_is_reported_with_its_line():
    with pytest.raises(SyntaxError, match="save the file as UTF-8") as raised:
        parse_source(b"\n\n" + BROKEN["undeclared"])
    assert raised.value.lineno == 4


def test_an_edited_file_is_read_anew(tmp_path):
    file = tmp_path / "program.py"
    for text in ("x = 1\n", "x = 22\n"):
        file.write_text(text)
        assert current_source_text(str(file)) == text


def test_threads_that_parse_at_the_same_time_do_not_disturb_each_other():
    def let_another_thread_run(phase, info):
        time.sleep(0.001)

    def count_statements(stack_depth):
        if stack_depth:
            return count_statements(stack_depth - 1)
        return len(parse_source("x = [1, 2, 3]\n" * 300).body)

    filters = list(warnings.filters)
    gc.callbacks.append(let_another_thread_run)
    try:
        with ThreadPoolExecutor(4) as pool:
            counts = list(pool.map(count_statements, range(8)))
    finally:
        gc.callbacks.remove(let_another_thread_run)
    assert counts == [300] * 8
    assert warnings.filters == filters
