"""The dialog in which the user of the main window chooses a file to open or to save."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

from PyQt6.QtWidgets import QFileDialog, QWidget

_SUFFIX_IN_FILTER = re.compile(r"\*(\.\w+)")


def ask_for_file(
    parent: QWidget, title: str, kinds: str, use: Callable[[str], object], proposal: str = ""
) -> QFileDialog:
    """Open a file dialog without blocking, and call `use` with the path that the user chooses.

    `kinds` holds Qt's name filters, such as ``Runs (*.jsonl)``. With a `proposal` for the file
    name, the dialog is for saving. Without one, it asks for an existing file.
    """
    dialog = QFileDialog(parent, title, "", kinds)
    if proposal:
        _, _, suffix = proposal.rpartition(".")
        dialog.setAcceptMode(QFileDialog.AcceptMode.AcceptSave)
        dialog.setDefaultSuffix(suffix)
        dialog.filterSelected.connect(partial(_match_suffix_to_filter, dialog))
        dialog.selectFile(proposal)
    else:
        dialog.setFileMode(QFileDialog.FileMode.ExistingFile)
    dialog.fileSelected.connect(use)
    dialog.finished.connect(dialog.deleteLater)
    dialog.open()
    return dialog


def _match_suffix_to_filter(dialog: QFileDialog, name_filter: str) -> None:
    """Change the suffix of the file name in the dialog to one that the filter accepts."""
    suffixes = _SUFFIX_IN_FILTER.findall(name_filter)
    selected_files = dialog.selectedFiles()
    if not suffixes or not selected_files:
        return
    path = Path(selected_files[0])
    if path.suffix not in suffixes:
        dialog.setDefaultSuffix(suffixes[0])
        dialog.selectFile(path.stem + suffixes[0])
