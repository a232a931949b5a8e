"""An emulator takes its internal options as one record, or as the keywords of older scripts."""

import pytest

from emulators.Device import Device
from emulators.simulation.internal_options import FORMER_KEYWORDS, InternalOptions
from emulators.SyncEmulator import SyncEmulator
from tests.framework.device_runs import Note


class Greeter(Device):
    def run(self):
        self.medium.send(Note(self.index, 0, "hello"))


def run(**options):
    emulator = SyncEmulator(2, Greeter, quiet=True, **options)
    emulator.run()
    return emulator


@pytest.mark.parametrize("keyword", FORMER_KEYWORDS)
def test_every_former_keyword_is_accepted(keyword):
    assert run(**{keyword: None}).all_terminated


def test_a_former_keyword_acts_like_its_field():
    assert run().statistics.sent == 2
    assert run(internal=InternalOptions(statistics=False)).statistics.sent == 0
    assert run(statistics=False).statistics.sent == 0


def test_a_former_release_flag_selects_its_rules():
    assert run(third_release=True).old_rules.swap_converts_nothing


def test_a_misspelled_keyword_is_refused():
    with pytest.raises(TypeError, match="unexpected keyword argument 'sed'"):
        run(sed=1)
