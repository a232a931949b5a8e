"""Lets you start an exercise file directly, for example with the Run button of your editor.

You do not need to read or change this file. Python searches the folder of the started file first,
so `import emulators` finds this module, which then replaces itself with the framework.
"""

import os
import sys

EXERCISES_FOLDER = os.path.dirname(os.path.abspath(__file__))
PROJECT_FOLDER = os.path.dirname(EXERCISES_FOLDER)

# From now on, search the project first and this folder last.
other_folders = [folder for folder in sys.path if os.path.abspath(folder) != EXERCISES_FOLDER]
sys.path[:] = [PROJECT_FOLDER, *other_folders, EXERCISES_FOLDER]

# A file in this folder, such as random.py, may have been imported in place of a standard module.
for name in getattr(sys, "stdlib_module_names", ()):
    module_file = getattr(sys.modules.get(name), "__file__", None) or ""
    if os.path.dirname(module_file) == EXERCISES_FOLDER:
        del sys.modules[name]

sys.modules.pop("emulators", None)
__import__("emulators")  # This time, Python finds the framework.

if __name__ == "__main__":  # The command was `python -m emulators`, typed in this folder.
    from emulators.__main__ import main

    sys.exit(main())

started = os.path.abspath(getattr(sys.modules["__main__"], "__file__", None) or "")
if os.path.dirname(started) == EXERCISES_FOLDER:
    from emulators.__main__ import run_file

    sys.exit(run_file(started))
