"""What is special about files that rest on the original course or on an earlier release."""

from emulators.course.earlier_templates import EarlierTemplates

EARLIER = EarlierTemplates(
    left_open={
        "King.run": "b09bf63c 616c65ab 8192a40e",
        "Proposer.check_prepare": "801dc2da",
        "Proposer.handle_promise": "5f408936",
    },
    given={
        "FResilientConsensus": "25f6a6eb 6653a22e",
        "SingleByzantine": "da96b155 ee3c71e6",
    },
    mistaken={
        "SingleByzantine.run_commander": "617afb4f",
    },
)
