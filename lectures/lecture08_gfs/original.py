"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "GfsChunkserver.handle_ingoing": "ab0b52c8",
    },
)
