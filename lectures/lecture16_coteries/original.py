"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    given={
        "Sanders": "1ee3c94f",
    },
)
