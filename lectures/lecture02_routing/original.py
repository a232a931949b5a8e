"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "RipCommunication.__init__": "59ff0d4a",
    },
)
