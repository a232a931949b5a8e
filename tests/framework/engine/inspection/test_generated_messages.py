"""Messages whose constructors are generated, by dataclasses, attrs or pydantic, are messages."""

import copy

import pytest

from emulators.AsyncEmulator import AsyncEmulator
from emulators.engine.events.envelopes import Envelope
from tests.framework.command_line import command, process
from tests.framework.device_runs import loaded, run
from tests.framework.engine.stand_ins.calls_in_a_run import program

HEAD = "import attr, attrs\nfrom dataclasses import dataclass\n"
PLAIN = "@dataclass\nclass Content:\n    words: list[str]\n"
OF_PYDANTIC = """
import pydantic
from pydantic import BaseModel
class Content(BaseModel):
    words: list[str]
"""
VALUE = "value: Content"
ADDRESSED = f"source: int; destination: int; {VALUE}"
HEADS = [
    *(f"@dataclass{options}" for options in ("", "(slots=True)")),
    *("@attrs.define", "@attrs.define(slots=False)", "@pydantic.dataclasses.dataclass"),
]
FROZEN = ["@dataclass(frozen=True)", "@attrs.frozen", "@attrs.frozen(slots=False)"]


def decorated(head, body):
    return f"{head}\nclass Note(MessageStub):\n    {body}"


CHANGEABLE = [
    *(decorated(head, body) for head in HEADS for body in (VALUE, ADDRESSED)),
    *(
        f"class Note({bases}):\n    {body}"
        for bases in ("BaseModel, MessageStub", "MessageStub, BaseModel")
        for body in (VALUE, ADDRESSED)
    ),
    *(
        f"{head}\nclass Base({bases}):\n    source: int; destination: int\n"
        f"{head}\nclass Note(Base):\n    {VALUE}"
        for head, bases in [("@attrs.define", "MessageStub"), ("", "BaseModel, MessageStub")]
    ),
    decorated("@dataclass", "source: int = 0; destination: int = -1; value: object = None"),
    decorated("@dataclass", VALUE) + "\nclass Note(Note): pass",
    decorated("@dataclass", f"{VALUE}\n    def __post_init__(self): assert self.value"),
    decorated("@attrs.define", "value = attrs.field()"),
    decorated("@attr.s", "value = attr.ib()"),
    decorated(
        "@attrs.define",
        f"{VALUE}\n    def __init__(self, source, destination, value):\n"
        "        super().__init__(source, destination)\n        self.value = value",
    ),
]
FORMS = [*CHANGEABLE, *(decorated(head, body) for head in FROZEN for body in (VALUE, ADDRESSED))]
MADE = "Note(source=self.index, destination={}, value=Content(words=['hello']))"
TALK = (
    f"self.medium.send({MADE.format('1 - self.index')})",
    "self.got = got = self.medium.wait_for_message()",
    "assert (got.source, got.destination) == (1 - self.index, self.index)",
    "assert got.value == Content(words=['hello'])",
)


def source_with(form, *lines):
    """Return a program; only a message of pydantic needs that package, and carries a model."""
    content = OF_PYDANTIC if "pydantic" in form or "BaseModel" in form else PLAIN
    return program(*lines or ["pass"], above=HEAD + content + form)


def ran_with(folder, form, *lines, devices=2):
    kind = loaded(folder, exercise1=source_with(form, *lines)).Kind
    ran = run(AsyncEmulator, kind, devices)
    assert ran.problems == []
    return ran


@pytest.mark.sampled(every=10)
@pytest.mark.parametrize("form", FORMS)
def test_a_message_arrives_and_can_be_shown_and_copied(tmp_path, form):
    got = ran_with(tmp_path, form, *TALK).devices[0].got
    for message in (got, copy.copy(got), copy.deepcopy(got)):
        assert str(message) == "Note 1 -> 0: value=Content(words=['hello'])"


@pytest.mark.parametrize("form", [form for form in FORMS if not form.startswith("@dataclass")])
def test_properties_see_the_fields_of_a_message_and_nothing_of_its_library(tmp_path, form):
    sent, _ = ran_with(tmp_path, form, *TALK).trace.of("send")
    assert Envelope(*sent.subject).fields.keys() == {"_source", "_destination", "value"}


@pytest.mark.parametrize("form", CHANGEABLE)
def test_a_message_can_be_sent_to_another_destination(tmp_path, form):
    lines = f"self.medium.broadcast({MADE.format(-1)})", "got = self.medium.wait_for_message()"
    ran_with(tmp_path, form, *lines, "assert got.destination == self.index", devices=3)


@pytest.mark.parametrize(
    "form",
    [
        *(decorated(head, body) for head in HEADS + FROZEN for body in (VALUE, ADDRESSED)),
        decorated("@dataclass(frozen=True)", "sender: int; destination: int; value: int"),
        decorated(
            "@dataclass",
            "sender: int; to: int; value: int\n"
            "    def __post_init__(self): super().__init__(self.sender, self.to)",
        ),
    ],
)
def test_sender_and_destination_are_the_first_arguments(tmp_path, form):
    module = loaded(tmp_path, exercise1=source_with(form))
    message = module.Note(1, 0, value := module.Content(words=[]))
    assert (message.source, message.destination, message.value) == (1, 0, value)


@pytest.mark.parametrize("head", ["@dataclass", "@attrs.define"])
def test_a_message_may_have_no_fields(tmp_path, head):
    module = loaded(tmp_path, exercise1=source_with(decorated(head, "pass")))
    assert str(module.Note(0, 1)) == "Note 0 -> 1"


def test_a_model_keeps_its_validation_and_all_that_it_holds(tmp_path):
    form = f"class Note(BaseModel, MessageStub, extra='allow'):\n    {ADDRESSED}; _seen: int = 0"
    made = f"{MADE.format(9)}.model_copy(update=dict(destination=1 - self.index, more=2))"
    lines = f"note = {made}", "note._seen = 1", "self.medium.send(note)", *TALK[1:]
    got = ran_with(tmp_path, form, *lines).devices[0].got
    dumped = {"source": 1, "destination": 0, "value": {"words": ["hello"]}, "more": 2}
    assert (got.model_dump(), got._seen) == (dumped, 1)
    with pytest.raises(ValueError, match="Field required"):
        type(got)(source=0, value=got.value)


LIBRARIES = {
    "attrs": decorated("@attrs.define", ADDRESSED),
    "pydantic": f"class Note(BaseModel, MessageStub):\n    {ADDRESSED}",
}


@pytest.fixture(params=LIBRARIES.values(), ids=LIBRARIES)
def file(request, tmp_path):
    path = tmp_path / "notes.py"
    path.write_text(source_with(request.param, *TALK), encoding="utf-8")
    return path


def test_a_search_proves_a_program_with_such_messages(file):
    answer = command("explore", "--file", file, "--algorithm", "Kind", "--devices", 2)
    assert answer.status == 0, answer.out + answer.err


@pytest.mark.parametrize("kind", ["async", pytest.param("process", marks=pytest.mark.slow)])
def test_a_run_with_such_messages_is_recorded_and_replayed(file, kind):
    recording = file.with_suffix(".jsonl")
    what = "--file", file, "--algorithm", "Kind", "--devices", "2", "--type", kind
    if kind == "process":
        assert process("exercise_runner.py", *what, "--record", recording).returncode == 0
    else:
        assert command(*what, "--record", recording).status == 0
    answer = command("--replay", recording, "--file", file)
    assert (answer.status, answer.err) == (0, "")


@pytest.mark.parametrize("field", ["kind", "cls", "self", "args", "kwargs"])
@pytest.mark.parametrize("head", ["@dataclass", "@dataclass(frozen=True, slots=True)"])
def test_a_field_of_any_name_can_be_passed_by_keyword(tmp_path, head, field):
    module = loaded(tmp_path, exercise1=source_with(decorated(head, f"{field}: str")))
    for _ in range(2):  # the first message of a class is built by a different `__new__`
        assert str(module.Note(0, 1, **{field: "x"})) == f"Note 0 -> 1: {field}='x'"


@pytest.mark.parametrize("head", ["@dataclass", "@attrs.define"])
def test_a_forgotten_field_is_named_in_the_error(tmp_path, head):
    module = loaded(tmp_path, exercise1=source_with(decorated(head, "secrets: set")))
    with pytest.raises(TypeError, match="missing 1 required positional argument: 'secrets'"):
        module.Note(0, 1)


# -- replace


def send_replaced(folder, head, addresses):
    replace = "attrs.evolve" if "attrs" in head else "getattr(copy, 'replace', dataclasses.replace)"
    source = program(
        f"self.medium.send({replace}(Note(0, 0, 1), value=2, {addresses}))",
        above=f"import copy, dataclasses\n{HEAD}{decorated(head, 'value: int')}",
    )
    return run(AsyncEmulator, loaded(folder, exercise1=source).Kind)


REPLACEABLE = ["@dataclass", "@dataclass(frozen=True, slots=True)", "@attrs.frozen"]


@pytest.mark.parametrize("head", REPLACEABLE)
@pytest.mark.parametrize("addresses", ["", "destination=1", "source=self.index"])
def test_replace_without_an_address_is_reported_to_the_sender(tmp_path, head, addresses):
    simulation = send_replaced(tmp_path, head, addresses).simulation
    [report] = [*simulation.failures, *simulation.warnings]
    assert "self.medium.send" in report.place.source
    assert "replace(message, source=self.index, destination=…)" in report.hint


@pytest.mark.parametrize("head", REPLACEABLE)
def test_replace_with_both_addresses_works(tmp_path, head):
    ran = send_replaced(tmp_path, head, "source=self.index, destination=1")
    sent = [str(event.message) for event in ran.trace.of("send")]
    assert sent == ["Note 0 -> 1: value=2", "Note 1 -> 1: value=2"]
    assert ran.simulation.warnings == []
