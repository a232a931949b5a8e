"""The labels that messages had up to release 1.4, which the rules in its recordings quote."""

_FORMER_LABELS = {
    "lectures.lecture01_gossip": {"Gossip": "secrets {}"},
    "lectures.lecture03_time": {"Chat": "Message {}"},
    "lectures.lecture05_multicast": {"Multicast": "Message {}"},
    "lectures.lecture06_consensus": {"RequestAccept": "Accept {}"},
    "lectures.lecture08_gfs": {
        "AllocateChunkReq": "Allocate {}",
        "AllocateChunkRsp": "Allocation {}",
        "File2ChunkReq": "Find {}",
        "File2ChunkRsp": "Locations {}",
        "ForwardedAppend": "Append {}",
        "ReadReq": "Read {}",
        "ReadRsp": "Chunk {}",
        "RecordAppendReq": "Append {}",
        "RecordAppendRsp": "Append {}",
        "Stored": "Append {}",
    },
    "lectures.lecture09_mapreduce": {
        "ClientJobCompleted": "Job done",
        "ClientJobStart": "Job {}",
        "MapTask": "Map {}",
        "MappingDone": "Mapper {} done",
        "ReduceTask": "Reduce {}",
        "ReducingDone": "Reducer done",
    },
    "lectures.lecture10_blockchain": {
        "Blockchain": "Chain {}",
        "BlockchainRequest": "Chain request {}",
        "Fork": "Secret chain {}",
    },
    "lectures.lecture11_chord": {
        "GetReq": "Get {}",
        "GetRsp": "Reply {}",
    },
    "lectures.lecture17_rpc": {"Updated": "Ack {}"},
}
"""By a lecture's package, and by the first word of a label today. ``{}`` stands for the rest."""

_labels_of_lecture: dict[str, str] = {}


def accept_former_labels(lecture_package: str) -> None:
    """From now on, let selectors use the former labels of this lecture, and of no other."""
    global _labels_of_lecture
    _labels_of_lecture = _FORMER_LABELS.get(lecture_package, {})


def former_label(label: str) -> str:
    """Return what release 1.4 showed for the message that has this label today."""
    first_word, _, rest = label.replace(",", " ").partition(" ")
    template = _labels_of_lecture.get(first_word)
    return label if template is None else template.format(rest)
