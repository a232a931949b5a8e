"""Writes lectures/*/original.json from a clone of the original course's repository.

Usage: python -m tests.original_traits GIT_FOLDER
"""

import ast
import json
import subprocess
import sys

from emulators.execution.course.catalog import BUILTIN_COURSE
from emulators.execution.course.templates.detection import TRAITS_FILE, extract_traits


def editions(repository, file):
    """The last text of a file in each year, on the main branch."""

    def git(*arguments):
        return subprocess.check_output(["git", "--git-dir", repository, *arguments], text=True)

    log = git("log", "--reverse", "--format=%ad %h", "--date=format:%Y", "main", "--", file)
    commits = dict(map(str.split, log.splitlines()))
    return [git("show", f"{commit}:{file}") for commit in commits.values()]


if __name__ == "__main__":
    for number in (1, 2, 4, 5, 6, 7, 8, 9, 10, 11, 12):
        texts = editions(sys.argv[1], f"exercises/exercise{number}.py")
        found = (extract_traits(ast.parse(text)).items() for text in texts)
        written = ({name: " ".join(sorted(hashes)) for name, hashes in items} for items in found)
        lines = ",\n".join(dict.fromkeys(map(json.dumps, written)))
        path = BUILTIN_COURSE.declaration_path(number) / TRAITS_FILE
        path.write_text(f"[\n{lines}\n]\n", "utf-8", newline="\n")
