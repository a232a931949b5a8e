"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "ChordNode.is_request_for_me": "dfd0ce83",
        "ChordNode.next_hop": "9b5f8695",
    },
)
