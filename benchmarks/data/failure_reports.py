"""Prints the failed case of each wrong program as a line of JSON, with today's code or a release's.

    python3 failure_reports.py FILE

The file is a list in JSON. Each entry is a lecture, the folder of a program, a case and a seed.
"""

import json
import sys
from pathlib import Path

from emulators.grading.grader import judged, prepare_data
from emulators.grading.reports.text_and_json import as_case, text_of
from emulators.grading.submission import Submission
from emulators.grading.suites import suite

if __name__ == "__main__":
    for lecture, folder, name, seed in json.loads(Path(sys.argv[1]).read_bytes()):
        prepare_data(lecture)
        (case,) = (case for case in suite(lecture) if case.name == name)
        once = Submission(lecture, Path(folder), seeds=1, first=seed, in_turns=True, pages=False)
        verdict = judged(case, once)
        print(json.dumps({**as_case(verdict), "text": text_of(verdict)}), flush=True)
