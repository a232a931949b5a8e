"""What is special about files that rest on the original course or on an earlier release."""

from emulators.api.lectures import EarlierTemplates

EARLIER = EarlierTemplates(
    given={
        "Sanders": "1ee3c94f",
    },
)
