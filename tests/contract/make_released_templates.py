"""Writes lectures/released/templates: the exercise files as each release handed them out.

Usage: `python -m tests.contract.make_released_templates`, after a release has been recorded.
"""

import subprocess

from emulators.course.manifest import Manifest, encode_manifest, make_manifest_entry
from emulators.course.templates.unedited import editions_file_name
from tests.contract.published import FOLDER, RELEASES

ROOT = FOLDER.parents[1]
NOT_TEMPLATES = {"__init__.py", "emulators.py"}


def git(*arguments):
    return subprocess.check_output(["git", *arguments], cwd=ROOT)


def releases_oldest_first():
    commits = [file.stem for file in RELEASES.glob("*.json")]
    return sorted(commits, key=lambda commit: int(git("rev-list", "--count", commit)))


def editions_by_name():
    """Map each exercise file to its distinct texts, by the first release that had each."""
    editions = {}
    for position, commit in enumerate(releases_oldest_first(), start=1):
        names = git("ls-tree", "--name-only", f"{commit}:exercises").decode().split()
        for name in names:
            if name.endswith(".py") and name not in NOT_TEMPLATES:
                text = git("show", f"{commit}:exercises/{name}")
                texts = editions.setdefault(name, {})
                if text not in texts.values():
                    texts[f"{position:02}-{commit}"] = text
    return editions


def write_editions(course, name, texts):
    """Store the texts of the exercise file `name`, which are given by release, in a course."""
    path = f"exercises/{name}"
    entries = {release: make_manifest_entry(path, text) for release, text in texts.items()}
    file = course / editions_file_name(name)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_bytes(encode_manifest(Manifest(entries, version="")))


if __name__ == "__main__":
    for name, texts in editions_by_name().items():
        write_editions(ROOT, name, texts)
