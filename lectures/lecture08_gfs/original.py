"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "GfsChunkserver.handle_ingoing": "ab0b52c8",
    },
)
