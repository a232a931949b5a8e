"""Runs an exercise file that is started by itself, as the Run button of an editor does.

`import emulators` in such a file finds this module first, because both are in one folder.
"""

import os
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = os.path.dirname(HERE)
sys.path[:] = [ROOT, *(one for one in sys.path if os.path.abspath(one) != HERE), HERE]
sys.modules.pop("emulators", None)
for name in getattr(sys, "stdlib_module_names", ()):  # a file here that hides one of Python
    if os.path.dirname(getattr(sys.modules.get(name), "__file__", None) or "") == HERE:
        del sys.modules[name]
__import__("emulators")  # the framework itself

if __name__ == "__main__":  # python -m emulators, typed in this folder
    from emulators.__main__ import main

    sys.exit(main())

started = os.path.abspath(getattr(sys.modules["__main__"], "__file__", None) or "")
if os.path.dirname(started) == HERE:
    from emulators.__main__ import run_file

    sys.exit(run_file(started))
