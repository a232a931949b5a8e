"""The documented frames byte by byte, and what is no frame."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from emulators.monitor.mutual_exclusion_messages import (
    CopyAck,
    CopyRequest,
    GoodbyeFrame,
    HeartbeatFrame,
    HelloFrame,
    MalformedFrame,
    RecoveryGrant,
    RecoveryReply,
    RecoveryRequest,
    RequestFrame,
    TokenCopy,
    TokenFrame,
    TokenState,
    decode_frame,
    encode_control,
    encode_request,
    encode_token,
)

GOLDEN = [
    (RequestFrame(0, 1), "00000000 00000001 00000001"),
    (RequestFrame(2, 258), "00000000 00000003 00000102"),
    (TokenFrame(1, TokenState((), (1, 0, 0), bytes.fromhex("00000007"))),
     "00000002 00000000 00000001 00000000 00000000 00000007"),
    (TokenFrame(0, TokenState((2, 1), (5, 6, 70000), b"xyz")),
     "00000001 00000002 00000003 00000002 00000005 00000006 00011170 78797a"),
    (TokenFrame(2, TokenState((), (0, 0, 2**31 - 1), b"")),
     "00000003 00000000 00000000 00000000 7fffffff"),
]  # fmt: skip
BODY = TokenState((2, 0), (1, 2, 3), b"state")
CONTROLS = [
    HelloFrame(1, 2**31 - 1),
    HeartbeatFrame(2, 5, 2**40, True, False),
    TokenCopy(1, True, BODY),
    CopyAck(1, 2**31 - 1, -1),
    CopyRequest(2),
    RecoveryRequest(1, 77),
    RecoveryReply(2, 77, 78, False, None, (0, 1), (4, 5, 6), BODY),
    RecoveryReply(2, 77, 78, True, 1, (), (4, 5, 6), BODY),
    RecoveryGrant(1, 77),
    GoodbyeFrame(1, True),
]


def encoded(frame):
    return encode_request(frame) if isinstance(frame, RequestFrame) else encode_token(frame)


@pytest.mark.parametrize(("frame", "golden"), GOLDEN, ids=[golden[:26] for _, golden in GOLDEN])
def test_a_documented_frame_has_the_documented_bytes(frame, golden):
    data = bytes.fromhex(golden)
    assert encoded(frame) == data
    assert decode_frame(data, 3, 0) == frame


indices = st.integers(0, 4)
numbers = st.integers(0, 2**31 - 1)
bodies = st.builds(
    TokenState,
    st.lists(indices, unique=True).map(tuple),
    st.tuples(*[numbers] * 5),
    st.binary(max_size=30),
)


@pytest.mark.slow
@given(st.one_of(st.builds(RequestFrame, indices, numbers), st.builds(TokenFrame, indices, bodies)))
def test_a_frame_comes_back_as_it_was(frame):
    assert decode_frame(encoded(frame), 5, 0) == frame


@pytest.mark.parametrize("control", CONTROLS, ids=lambda one: type(one).__name__)
def test_a_frame_of_ours_comes_back_for_the_one_it_is_for(control):
    for to, expected in ((None, control), (0, control), (1, None)):
        frame = encode_control(control, to)
        assert decode_frame(frame, 3, 0) == expected
        assert frame[0] >= 0x80  # negative: neither a request nor a token of the documented format


@pytest.mark.parametrize(
    ("frame", "reason"),
    [
        ("", "0 bytes are too few"),
        ("00000000 00000001 00000001 00", "1 bytes too many"),
        ("00000000 00000000 00000001", "the sender is 0, but the processes are 1 to 3"),
        ("00000000 00000001 ffffffff", "RN is -1"),
        ("00000004 00000000 00000000 00000000 00000000", "a token for process 4"),
        ("00000001 00000000 00000000 00000000", "16 bytes are too few"),
        ("00000001 7fffffff 00000000 00000000 00000000", "2147483647 processes are listed"),
        ("00000001 00000001 00000009 00000000 00000000 00000000", "a listed process is 9"),
        ("00000001 00000002 00000002 00000002 00000000 00000000 00000000", "queued twice"),
        ("00000001 00000000 ffffffff 00000000 00000000", "LN has the entry -1"),
        ("ffffffff 00000063 00000001", "unknown frame kind 99"),
        ("ffffffff 00000005 00000007", "the sender is 7"),
    ],
)
def test_what_is_no_frame_is_refused_with_the_reason(frame, reason):
    with pytest.raises(MalformedFrame, match=reason):
        decode_frame(bytes.fromhex(frame), 3, 0)


beginnings = st.builds(
    lambda control, length: encode_control(control)[:length],
    st.sampled_from(CONTROLS),
    st.integers(0, 60),
)


@pytest.mark.slow
@given(st.binary(max_size=80) | beginnings, st.integers(1, 5))
def test_any_bytes_are_a_frame_or_malformed(noise, processes):
    try:
        decode_frame(noise, processes, 0)
    except MalformedFrame as error:
        assert str(error)  # noqa: PT017
