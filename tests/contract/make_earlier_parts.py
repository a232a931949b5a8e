"""Writes lectures/*/earlier_parts.json: fingerprints of the templates of all releases.

Usage: `python -m tests.contract.make_earlier_parts`, after a release has been recorded.
"""

import json
import subprocess

from emulators.course.catalog import LECTURES
from emulators.course.provided_code import ABSENT, EARLIER_PARTS
from emulators.inspection.file_parts import parts_of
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
                forms.add(ABSENT)
    return {part: " ".join(sorted(forms)) for part, forms in sorted(table.items())}


def main():
    commits = [file.stem for file in (FOLDER / "releases").glob("*.json")]
    for number in LECTURES:
        if LECTURES.suite(number).is_file():
            template = LECTURES.template(number)
            texts = released_templates(template.name, commits)
            table = fingerprints([parts_of(text, template.stem) for text in texts])
            path = LECTURES.declaration(number) / EARLIER_PARTS
            path.write_text(json.dumps(table, indent=0) + "\n", "utf-8", newline="\n")


if __name__ == "__main__":
    main()
