"""What the framework needs before any package is installed. It uses only the standard library.

Start reading at `dependencies`, which is the first step of every command.

- `dependencies`: hands over to a newer Python, and has missing packages installed.
- `interpreters`: finding that Python.
- `required_packages`: the table of these packages.
- `virtualenv` and `install_problems`: creating `.venv`, running pip, and explaining failures.
- `qt_plugins`: repairing an installation of Qt that iCloud has hidden.
- `host`: whether an editor, a notebook or a debugger runs the script.
- `hashing` and `restart`: restarting Python with fixed hashes, or as another Python.
- `file_locations` and `course_folders`: where the framework and the course are.
- `status_line` and `progress`: showing on the terminal what a slow command is doing.
- `version`: the version number.
"""

__roles__ = ("validates_program",)
