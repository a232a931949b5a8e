"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "BlockchainMiner.handle_ingoing": "36784c18 c2758f98",
    },
)
