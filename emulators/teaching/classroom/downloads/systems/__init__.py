"""One reader of downloads for each course system (docs/how-to/grade-a-class.md).

Each module has a function ``find_uploads``. It takes the items at the top of a download, and
returns an `Upload` for each one that follows the system's naming scheme. Start with `moodle`, the
shortest.
"""
