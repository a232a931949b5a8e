"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "ChordNode.is_request_for_me": "dfd0ce83",
        "ChordNode.next_hop": "9b5f8695",
    },
)
