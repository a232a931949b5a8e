"""The files that must stay out of a course's repository, and the .gitignore that lists them."""

from __future__ import annotations

GITIGNORE_FILE = ".gitignore"
PRIVATE_FILES = (
    "grades*.[ct]sv",
    "grades*.xlsx",
    "grades*.html",
    "grades*.toml",
    "/retake.*",
    "*.results/",
    "*.marks/",
    "*-before[0-9]*.*",
    "*-filled.*",
    "/worksheet.csv",
    "/sheet.csv",
    "feedback.zip",
    "download.zip",
    "/class/",
    "*.secret",
)
"""Grades, submissions and secret keys, under the names that the defaults and the manual use."""
_GENERATED_FILES = (
    ".venv/",
    "__pycache__/",
    ".pytest_cache/",
    ".partial-*/",
    "/grading/",
    "*.old",
    "*.old[0-9]*",
)
GITIGNORE = "\n".join(
    [*_GENERATED_FILES, "", "# grades, submissions and secret keys", *PRIVATE_FILES, ""]
)
