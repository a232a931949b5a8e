"""Runs an exercise: ``python3 exercise_runner.py --lecture 0 --algorithm PingPong --type async``.

The first start installs the required packages. This is the same as ``python3 -m emulators``.
"""

import os
import sys

# With -I or -P, Python does not put the folder of the script on the module search path.
if sys.flags.isolated or getattr(sys.flags, "safe_path", False):
    sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from emulators.__main__ import main

if __name__ == "__main__":
    sys.exit(main())
