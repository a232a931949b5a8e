"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "MapReduceMaster.handle_ingoing": "e5b081bf e56324ff e91f527f",
        "MapReduceWorker.handle_ingoing": "294608ed",
    },
)
