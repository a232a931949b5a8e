"""For each course system a class with every mishap: from the download to the sheet."""

import csv
import io
import re
import zipfile
from copy import deepcopy
from dataclasses import replace

import pytest

from emulators.teaching.classroom.batch import isolated_process
from tests.exercise_runs import EXERCISES
from tests.framework.command_line import command
from tests.framework.teaching.classroom.downloads.sample_classes import (
    SYSTEMS,
    as_spreadsheet_saves,
    make,
)

pytestmark = pytest.mark.very_slow

TOTALS = {"right": "13", "wrong": "9", "template": "0", "no program": "0", "needs a look": ""}
OF_PROJECT = {file.read_bytes() for file in EXERCISES.glob("*.py")}
JUDGED = {}


@pytest.fixture(autouse=True)
def equal_files_are_run_once(monkeypatch, tmp_path):
    """The classes hand in the same programs; each is really graded, but only the first time."""
    judge = isolated_process._grade_once

    def once(job):
        entry = job.entry
        sources = {data for name, data in entry.files if name.endswith(".py")}
        key = frozenset(sources - OF_PROJECT), dict(entry.files).get("exercise1.py")
        if not entry.files:
            return judge(job)
        if key not in JUDGED:
            JUDGED[key] = judge(replace(job, entry=replace(entry, remark="")))
        record = deepcopy(JUDGED[key])
        remark = "; ".join(filter(None, (entry.remark, record.remark)))
        return replace(record, name=entry.name, file=entry.file, remark=remark)

    monkeypatch.setattr(isolated_process, "_grade_once", once)
    monkeypatch.chdir(tmp_path)


def grade(made, *options):
    return command("grade", "--lecture", 1, "--seeds", 1, "--submissions", made.download, *options)


def rows_of(path, separator=","):
    text = io.StringIO(path.read_bytes().decode("utf-8-sig"), newline="")
    return list(csv.DictReader(text, delimiter=separator))


def mistakes(made, rows):
    for wanted in made.rows:
        marked = [
            row
            for row in rows
            if wanted.mark in (row["number"], row["login"], row["name"].removeprefix("anon_"))
        ]
        if len(marked) != 1:
            yield wanted.mishap, f"{len(marked)} rows for {wanted.mark}"
            continue
        (row,) = marked
        status = wanted.expected if wanted.expected in ("no program", "needs a look") else "graded"
        told = {
            name: getattr(wanted, name) for name in ("name", "number", "login", "attempt", "late")
        }
        for column, value in {"total": TOTALS[wanted.expected], "status": status, **told}.items():
            if value is not None and row[column].removeprefix("'") != value:
                yield wanted.mishap, f"{column} is {row[column]!r}, not {value!r}: {row['note']}"
        for word in wanted.words:
            if word.lower() not in row["note"].lower():
                yield wanted.mishap, f"{word!r} is not in {row['note']!r}"


@pytest.mark.parametrize(
    ("system", "unpacked"),
    [*((name, False) for name in SYSTEMS), ("moodle", True), ("ilias", True)],
)
def test_everybody_has_one_row_and_it_is_right(system, unpacked, tmp_path):
    made = make(system, tmp_path / "made", unpacked=unpacked)
    status, out, err = grade(made)
    rows = rows_of(tmp_path / "grades.csv")
    assert not (wrong := list(mistakes(made, rows))), "\n".join(map(str, wrong))
    assert (status, len(rows), err) == (1, len(made.rows), "")
    undecided = [row["submission"] for row in rows if row["status"] == "needs a look"]
    [summary] = [line for line in out.splitlines() if all(name in line for name in undecided)]
    assert str(len(rows)) in re.findall(r"\d+", summary)


@pytest.mark.parametrize(
    ("system", "resaved"),
    [
        *(("moodle", False), ("moodle-flat", False), ("moodle-groups", False)),
        *(("moodle-blind", True), ("canvas", True), ("blackboard", False), ("brightspace", True)),
    ],
)
def test_the_filled_sheet_differs_in_the_filled_cells_only(system, resaved, tmp_path):
    made = make(system, tmp_path / "made")
    sheet = as_spreadsheet_saves(made.sheet) if resaved else made.sheet
    options = ["--no-scale"] if system == "brightspace" else []  # Its sheet states no maximum.
    _, _, err = grade(made, "--fill", sheet, "--to", "filled.csv", *options)
    assert err == ""
    given, filled = (
        rows_of(path, ";" if resaved else ",") for path in (sheet, tmp_path / "filled.csv")
    )
    totals = {key: TOTALS[row.expected] for row in made.rows for key in row.sheet_ids}
    most = 13 if system == "brightspace" else 11
    given = [  # The systems would import old grades too.
        {column: row[column] for column in filled[0]}
        for row in given
        if totals.get(row[made.id_column]) or not row[made.id_column]
    ]
    for before, after in zip(given, filled, strict=True):
        if total := totals.get(before[made.id_column]):
            assert float(after[made.grade_column].replace(",", ".")) == min(int(total), most)
            assert made.comment_column is None or re.search(r"\b11\b", after[made.comment_column])
            cells = filter(None, (made.grade_column, made.comment_column))
            after |= {column: before[column] for column in cells}
        assert after == before


@pytest.mark.parametrize("system", ["moodle", "ilias"])
def test_the_feedback_has_a_page_for_everybody_with_a_grade(system, tmp_path):
    made = make(system, tmp_path / "made")
    grade(made, "--feedback", "feedback.zip")
    with zipfile.ZipFile(tmp_path / "feedback.zip") as archive:
        pages = {name: archive.read(name) for name in archive.namelist() if name.endswith(".html")}
    for row in made.rows:
        own = [name for name in pages if f"_{row.number}_" in name.replace("/", "_")]
        assert len(own) == (row.expected != "needs a look"), row.mishap
    assert not any(tmp_path.name.encode() in page for page in pages.values())
