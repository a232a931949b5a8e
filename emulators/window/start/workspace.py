"""Knows where the student's program for each lecture is, and holds the work on each."""

from __future__ import annotations

from pathlib import Path

from PyQt6.QtCore import QSettings

from emulators.course.declaration import Lecture
from emulators.window.start.student_work import StudentWork


class Workspace:
    """The programs are in `folder`, except for lectures for which a single file was chosen."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._files_by_lecture: dict[int, Path] = {}
        self._work_cache: dict[tuple[int, Path], StudentWork] = {}

    def use_folder(self, folder: Path) -> None:
        """Take the programs of all lectures from a folder."""
        self.folder = folder
        self._files_by_lecture = {}

    def use_file(self, lecture_number: int, file: Path) -> None:
        """Take the program of one lecture from a file."""
        self._files_by_lecture[lecture_number] = file

    def get_work(self, lecture: Lecture) -> StudentWork:
        """Return the work on a lecture. The same program always gives the same object."""
        program = self._files_by_lecture.get(lecture.number, self.folder)
        key = (lecture.number, program)
        if key not in self._work_cache:
            self._work_cache[key] = StudentWork(lecture, program)
        return self._work_cache[key]

    def save_settings(self, settings: QSettings, lecture_number: int) -> None:
        """Store the folder for the next start, and the file that was chosen for one lecture."""
        settings.setValue("folder", str(self.folder))
        settings.setValue("file", str(self._files_by_lecture.get(lecture_number, "")))

    def restore_settings(self, settings: QSettings, lecture_number: int) -> None:
        """Use the folder and the file that `save_settings` stored, if they still exist."""
        folder = settings.value("folder")
        if folder and Path(str(folder)).is_dir():
            self.use_folder(Path(str(folder)))
        file = settings.value("file")
        if file and Path(str(file)).is_file():
            self.use_file(lecture_number, Path(str(file)))
