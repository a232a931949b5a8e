"""Writes lectures/*/earlier_parts.json: fingerprints of the templates of all releases.

Usage: `python -m tests.contract.make_earlier_parts`, after a release has been recorded.
"""

import json
import subprocess

from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.provided_code import ABSENT_FINGERPRINT, EARLIER_PARTS_FILE
from emulators.inspection.file_parts import split_into_parts
from tests.contract.published import FOLDER

ROOT = FOLDER.parents[1]


def released_templates(name, commits):
    """The texts of a template in those releases that had it."""
    for commit in commits:
        command = ["git", "show", f"{commit}:exercises/{name}"]
        shown = subprocess.run(command, cwd=ROOT, capture_output=True, check=False)
        if shown.returncode == 0:
            yield shown.stdout


def fingerprints(editions):
    """The forms that each part has in some editions of a template."""
    table = {part: set() for edition in editions for part in edition.bindings}
    for part, forms in table.items():
        for edition in editions:
            forms.update(binding.fingerprint for binding in edition.bindings.get(part, ()))
            if not edition.definitions(part):
                forms.add(ABSENT_FINGERPRINT)
    return {part: " ".join(sorted(forms)) for part, forms in sorted(table.items())}


def main():
    commits = [file.stem for file in (FOLDER / "releases").glob("*.json")]
    for number in BUILTIN_COURSE:
        if BUILTIN_COURSE.suite_path(number).is_file():
            template = BUILTIN_COURSE.template_path(number)
            texts = released_templates(template.name, commits)
            table = fingerprints([split_into_parts(text, template.stem) for text in texts])
            path = BUILTIN_COURSE.declaration_path(number) / EARLIER_PARTS_FILE
            path.write_text(json.dumps(table, indent=0) + "\n", "utf-8", newline="\n")


if __name__ == "__main__":
    main()
