"""Lecture 17: the given code, and how the memory of a server is measured."""

import pytest

from emulators.engine.events.event_text import EventDescriber
from emulators.engine.scenarios.network import Network
from emulators.operations import Invocation
from emulators.teaching.grading.cases.suites import collect_cases
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.single_case import grade_case
from lectures.lecture17_rpc.picture import PICTURE
from tests.exercise_runs import SOLUTIONS, run
from tests.lectures import test_lecture17

pytestmark = pytest.mark.slow
NUMBER_IS_KEPT = "            self.latest[request.source] = request.number\n"


def with_line(line, folder, **options):
    """Run the reference, whose server also does this for each new request."""
    text = (SOLUTIONS / "exercise17.py").read_text(encoding="utf-8")
    text = text.replace(NUMBER_IS_KEPT, f"{NUMBER_IS_KEPT}            {line}\n")
    (folder / "exercise17.py").write_text(text, encoding="utf-8")
    return run(17, "Forgetful", "async", exercises=folder, **options)


def test_at_least_once_appends_twice_when_an_answer_is_lost():
    lossy = Network.parse({"loss": 0.3})
    result = run(17, "AtLeastOnce", devices=2, seed=37, network=lossy, settings={"OPERATIONS": 1})
    assert result.devices[0].store["x"] == "a1a1"


def test_no_word_comes_twice_with_more_clients_than_letters():
    result = run(17, "AtLeastOnce", devices=30)
    words = [event.subject.argument for event in result.trace.of("invoke")]
    assert len({*words} - {None}) == len(words) - words.count(None)


@pytest.mark.parametrize(
    ("line", "attribute"),
    [
        ("self.log = [getattr(self, 'log', None), request.number]", "log"),
        ("self.diary = getattr(self, 'diary', '') + str(request)", "diary"),
        ("type(self).shared = [*getattr(self, 'shared', ()), request.number]", "shared"),
        ("self.store[request.number] = True", "store"),
    ],
)
def test_the_attribute_that_grows_is_named(line, attribute, tmp_path):
    options = {"devices": 2, "settings": {"OPERATIONS": 64}, "checks": ("bounded_memory",)}
    (violation,) = with_line(line, tmp_path, **options).violations
    assert violation.reason.startswith(f"self.{attribute} of device 0 grows")


def test_an_old_answer_is_found_in_any_attribute(tmp_path):
    line = "self.older = {'deep': [self.results.get(request.source)]}"
    options = {"devices": 3, "settings": {"OPERATIONS": 3}, "checks": ("answers_forgotten",)}
    (violation,) = with_line(line, tmp_path, **options).violations
    assert violation.reason.startswith("self.older of device 0 still holds the answer")


HIDING_SERVER = """
class HidingServer(StoreServer):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        results = {}
        self.get_results = lambda: results

    def handle(self, message):
        if isinstance(message, Request):
            results = self.get_results()
            key = (message.source, message.number)
            if key not in results:
                results[key] = self.execute(message.operation)
            self.medium.send(Reply(self.index, *key, results[key]))


class Forgetful(System):
    roles = {HidingServer: 1, PoliteClient: ...}
"""


def test_a_server_that_hides_its_results_earns_nothing_for_forgetting(tmp_path):
    text = (SOLUTIONS / "exercise17.py").read_text(encoding="utf-8")
    (tmp_path / "exercise17.py").write_text(text + HIDING_SERVER, encoding="utf-8")
    submission = Submission(17, tmp_path, evidence=False)
    verdicts = [
        grade_case(case, submission) for case in collect_cases(test_lecture17) if case.task == "3"
    ]
    assert {verdict.points for verdict in verdicts} == {0}
    assert all("keep its state in attributes" in verdict.happened for verdict in verdicts)


def test_a_primary_that_is_cut_off_is_still_shown_as_one():
    cut = Network.parse({"partition": [{"groups": [[1], [0, 2, 3, 4]]}]})
    result = run(17, "PrimaryBackup", devices=5, solution=True, network=cut)
    roles = [PICTURE.marks(replica)["role"] for replica in result.devices[1:4]]
    assert roles == ["primary", "primary", "backup"]


def test_a_response_says_what_the_client_got_and_not_what_the_store_holds():
    describer = EventDescriber(declared=PICTURE.sentences)
    describer.note(("invoke", 0, 1, Invocation("append", "z", "x")))
    assert describer.clause(("respond", 0, 1, "a1")) == "device 1 gets a1 for its append of z to x"
