"""What remains of a run once a search has taken over its devices."""

from concurrent.futures import ThreadPoolExecutor

from emulators.search.explore.device.resumed_device import _ForwardingScheduler


def test_the_watchdogs_thread_may_still_ask_for_the_progress_of_the_old_run():
    with ThreadPoolExecutor() as watchdog:
        assert watchdog.submit(lambda: _ForwardingScheduler().progress()).result() == 0
