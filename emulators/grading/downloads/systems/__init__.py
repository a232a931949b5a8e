"""One reader of downloads for each course system (docs/reference/course-systems.md).

Each module has a function ``uploads``. It takes the files and folders at the top of a download, and
returns an `Upload` for each one that follows the system's naming scheme. Start with `moodle`, the
shortest.
"""
