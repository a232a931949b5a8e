"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "MapReduceMaster.handle_ingoing": "e5b081bf e56324ff e91f527f",
        "MapReduceWorker.handle_ingoing": "294608ed",
    },
)
