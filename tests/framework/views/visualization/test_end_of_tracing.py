"""A run whose story has been told is closed as quietly as any other, and leaves memory."""

import gc
import weakref

from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.prepared_run import prepared
from emulators.views.export.run_data import RunRecorder
from emulators.views.visualization.lookahead import build_current_result

WAITS_IN_A_LOOP = """
from emulators.Device import Device
from emulators.MessageStub import MessageStub

class Waiter(Device):
    caught = []

    def run(self):
        self.medium.send(MessageStub(self.index, 1 - self.index))
        try:
            self.serve()
        except Exception as error:
            self.caught.append(error)

    def serve(self):
        for turn in range(5):
            self.medium.wait_for_message()
"""


def tell_and_close(folder):
    """Tell the first steps of a run and close it. Return its emulator and the device's class."""
    (folder / "demo.py").write_text(WAITS_IN_A_LOOP, encoding="utf-8")
    config = RunConfig(0, "Waiter", "stepping", 2, seed=1, exercises=folder)
    recorder = RunRecorder(explains=True)
    with prepared(config, observers=[recorder], quiet=True) as run:
        emulator = run.emulator
        recorder.watch(emulator, config.declared_lecture.picture)
        emulator.advance(4)
        recorder.build_partial_story(
            build_current_result(config, emulator), is_idle=False, about=""
        )
        device_class = type(emulator.devices[0])
        emulator.close()
    return emulator, device_class


def test_a_device_that_waits_in_a_loop_gets_no_error_from_the_freed_tracer(tmp_path):
    _, device_class = tell_and_close(tmp_path)
    assert device_class.caught == []


def test_the_classes_of_a_traced_program_do_not_keep_its_run_in_memory(tmp_path):
    emulator, device_class = tell_and_close(tmp_path)
    reference = weakref.ref(emulator)
    del emulator
    gc.collect()
    assert (device_class.__name__, reference()) == ("Waiter", None)
