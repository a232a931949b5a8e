"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    synonyms={
        "ring": "(?<![aeo])ring|circ|cycl",  # not in "gathering" or "sharing"
    },
)
