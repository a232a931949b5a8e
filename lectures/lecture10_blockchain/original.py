"""Fingerprints of the templates of the original course and of earlier releases."""

from emulators.course import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "BlockchainMiner.handle_ingoing": "36784c18 c2758f98",
    },
)
