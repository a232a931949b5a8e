"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "RipCommunication.__init__": "59ff0d4a",
    },
)
