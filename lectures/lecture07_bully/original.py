"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    given={
        "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    },
    mistaken={
        "Bully.run": "92a20441 c9953947",
    },
)
