"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "AodvNode.handle_ingoing": "fb0e3e4b",
    },
)
