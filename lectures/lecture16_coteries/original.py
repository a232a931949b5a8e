"""Identifies the provided code of lecture 16 in earlier templates, by its fingerprint."""

from emulators.api.lectures import EarlierTemplates

EARLIER = EarlierTemplates(
    given={
        "Sanders": "1ee3c94f",
    },
)
