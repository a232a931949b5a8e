"""Reads exports from Gradescope.

Each submission is a folder such as ``submission_7``, and a YAML file says who has submitted it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from emulators.support.base.errors import UsageError
from emulators.support.base.input_limits import MB
from emulators.teaching.classroom.batch.submitted_files import Unreadable
from emulators.teaching.classroom.downloads.archives import DownloadFile, DownloadItem
from emulators.teaching.classroom.downloads.hand_in import Upload, restore_name
from emulators.teaching.grading.grades import Student, System

METADATA_FILE = "submission_metadata.yml"
_MAX_METADATA_BYTES = 500 * MB
_TIMESTAMP_LENGTH = len("2026-12-01 12:05:00")


def find_uploads(items: Sequence[DownloadItem]) -> Iterator[Upload]:
    """Yield an upload for each submitter of each submission. Raises `UsageError`."""
    metadata_files = [
        item for item in items if isinstance(item, DownloadFile) and item.name == METADATA_FILE
    ]
    if not metadata_files:
        return
    items_by_name = {item.name: item for item in items}
    for folder_name, details in _read_metadata(metadata_files[0]).items():
        if not isinstance(details, dict):
            continue
        files = [restore_name(items_by_name[folder_name])] if folder_name in items_by_name else []
        attempt_key = str(details.get(":created_at", "")) or folder_name
        for student in _list_submitters(folder_name, details):
            yield Upload(folder_name, student, files, attempt_key)


def _read_metadata(file: DownloadFile) -> dict[str, Any]:
    """Return the details of each submission, by the name of its folder. Raises `UsageError`."""
    import yaml

    # These loaders are safe: they create only strings, lists and dictionaries, whatever the tags.
    loader = getattr(yaml, "CBaseLoader", yaml.BaseLoader)
    try:
        if file.size > _MAX_METADATA_BYTES:
            raise Unreadable(f"is larger than {_MAX_METADATA_BYTES // MB} MB")
        metadata = yaml.load(file.read(), loader)
    except Unreadable as error:
        raise UsageError(f"{METADATA_FILE} {error}: export the submissions again") from None
    except yaml.YAMLError, RecursionError:
        metadata = None
    if not isinstance(metadata, dict):
        raise UsageError(f"{METADATA_FILE} is damaged: export the submissions again")
    return metadata


def _list_submitters(folder_name: str, details: dict[str, Any]) -> Iterator[Student]:
    """Yield the students that the metadata of one submission names, skipping malformed entries."""
    submitters = details.get(":submitters")
    if not isinstance(submitters, list):
        return
    time = str(details.get(":created_at", ""))[:_TIMESTAMP_LENGTH]
    earlier_attempts = details.get(":history")
    attempt = str(len(earlier_attempts) + 1) if earlier_attempts else ""
    group = folder_name if len(submitters) > 1 else ""
    for submitter in submitters:
        if not isinstance(submitter, dict):
            continue
        name = _get_text(submitter, ":name")
        number = _get_text(submitter, ":sid")
        email = _get_text(submitter, ":email")
        identifier = number or email or folder_name
        yield Student(
            f"{name}_{identifier}",
            System.GRADESCOPE,
            name,
            number,
            email=email,
            group=group,
            attempt=attempt,
            time=time,
        )


def _get_text(fields: dict[str, Any], key: str) -> str:
    """Return a field of the metadata as text, or ``""`` if it is missing or is YAML's null."""
    value = fields.get(key, "")
    return "" if value in ("null", "~") else str(value)
