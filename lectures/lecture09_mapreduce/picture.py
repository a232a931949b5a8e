"""The picture of MapReduce: the task of each worker, how far it has come, and the results."""

from __future__ import annotations

from collections.abc import Sized
from typing import Any

from emulators.course import Picture
from emulators.course.attributes import SEVERAL, kept, whole

Marks = dict[str, Any]


def _mapper(device: object) -> Marks:
    done, left = whole(kept(device, "M_number_files")), kept(device, "M_files_to_process", SEVERAL)
    stored = kept(device, "M_stored_results", dict) or {}
    parts = sorted(
        (part, len(words))
        for part, words in stored.items()
        if whole(part) is not None and isinstance(words, Sized)
    )
    return {
        "role": "mapper",
        "pips": {} if done is None or left is None else {"books": (done, done + len(left))},
        "cells": {"words": [(size, f"part {part}") for part, size in parts]} if parts else {},
    }


def _marks(device: object) -> Marks:
    role = getattr(kept(device, "role"), "name", "")
    if role == "MAPPER":
        return _mapper(device)
    if role == "REDUCER":
        return {"role": "reducer", "values": {"part": whole(kept(device, "R_my_partition"))}}
    finished = whole(kept(device, "number_finished_reducers"))
    if finished is not None and (wanted := whole(kept(device, "number_partitions"))):
        return {"pips": {"results": (finished, wanted)}}
    files = kept(device, "result_files", SEVERAL)
    return {"values": {"result files": len(files)}} if files else {}


PICTURE = Picture(
    marks=_marks,
    sentences={
        "books": "{device} has counted {value} books",
        "mapper": "{device} becomes a mapper",
        "part": "{device} becomes the reducer of partition {value}",
        "results": "{device} has {value} results",
        "fetched": "{device} has fetched its part from {value} mappers",
    },
)
