"""Finds the facts in the messages and pages of a class, however they are worded."""

import os
import re

from tests.framework.teaching.grading.reports.test_pages import read


def find_numbers(text):
    """Return the numbers in a text, without their signs and without those in names."""
    return [float(number) for number in re.findall(r"\b\d+(?:\.\d+)?\b", text)]


def find_lines(text, fact):
    """Return the lines that mention a fact, such as a file, with `/` in paths on every system."""
    lines = [line.strip() for line in text.replace(os.sep, "/").splitlines() if fact in line]
    assert lines, text
    return "\n".join(lines)


def read_total(page):
    """Return the points and the maximum at the top of a student's page."""
    return find_numbers(read(re.search("<strong>(.*?)</strong>", page)[1]))


def read_table_rows(page, attribute):
    """Return the texts of the cells of the table whose tag has an attribute, row by row."""
    table = re.search(f"<table[^>]*{attribute}.*?</table>", page, re.DOTALL)[0]
    rows = [re.findall("<td.*?</td>", row) for row in table.split("</tr>")]
    return [[read(cell) for cell in row] for row in rows if row]
