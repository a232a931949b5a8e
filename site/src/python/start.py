"""Entry point of the command line in the worker of the page."""

import json
import linecache
import os
import sys

os.chdir("/course")
sys.path.insert(0, "/course")
open("exercise_runner.py", "w").close()  # so that messages name it without its folder

from greenlet import greenlet  # noqa: E402

from emulators.kernel.coroutines import GreenletCoroutine  # noqa: E402

GreenletCoroutine.frames = greenlet.frames


def main(request, files, tell):
    """Write some files, do a request, and return its outcome."""
    from emulators.browser import answer

    for path, text in json.loads(files).items():
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
    linecache.clearcache()
    try:
        return answer(request, tell)
    finally:
        sys.stdout.flush()
        sys.stderr.flush()
