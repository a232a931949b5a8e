"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    given={
        "Bully": "4b31d8d3 cd844b62 d0cfc5e8",
    },
    mistaken={
        "Bully.run": "92a20441 c9953947",
    },
)
