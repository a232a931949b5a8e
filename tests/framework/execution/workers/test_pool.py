"""The pools on this machine, without a command."""

import os
import signal
import sys
import threading
import time
from functools import partial

import pytest

from emulators.execution.workers.local import ElasticPool, LocalPool
from emulators.execution.workers.pool import InlinePool, ThreadPool, WorkerLost
from emulators.execution.workers.worker import current_worker
from emulators.support.base.usage_error import UsageError
from tests.framework.execution.workers.process_status import state, until

forking = pytest.mark.skipif(sys.platform != "linux", reason="only Linux forks")


def count_until_stopped():
    steps = 1
    while current_worker().checkpoint():
        steps += 1
        time.sleep(0.001)
    return steps


def sleep_beside(file):
    file.touch()
    try:
        time.sleep(60)
    finally:
        file.unlink()


def raise_local_error():
    class Local(Exception):
        pass

    raise Local("it cannot be pickled")


@pytest.fixture
def forks():
    with ElasticPool(2, 0) as pool:
        yield pool


def test_jobs_are_taken_only_as_there_is_room():
    jobs = iter(range(-5, 0))
    job, future = next(InlinePool().run_unordered(abs, jobs))
    assert (job, future.result(), next(jobs)) == (-5, 5, -4)


def test_what_is_finished_at_ctrl_c_is_returned():
    def jobs():
        yield -1
        raise KeyboardInterrupt

    pool = InlinePool()
    pool.capacity = lambda: 2
    done = pool.run_unordered(abs, jobs())
    assert next(done)[1].result() == 1
    with pytest.raises(KeyboardInterrupt):
        next(done)


def test_leaving_a_pool_of_threads_aborts_a_job_that_tries_again():
    aborts = threading.Semaphore(0)
    with ThreadPool(1, aborts.release) as pool:
        running = pool.submit(lambda: aborts.acquire(timeout=60) and aborts.acquire(timeout=60))
        waiting = pool.submit(abs, 1)
        until(running.running)
    assert running.done()
    assert waiting.cancelled()


def test_a_pool_of_one_leaves_the_work_to_its_caller():
    with ElasticPool(1, 0) as pool:
        assert pool.capacity() == 0


@pytest.mark.slow
@forking
def test_a_pool_is_an_executor(forks):
    assert list(forks.map(pow, [2, 3, 4], [2, 2, 2])) == [4, 9, 16]
    assert isinstance(forks.submit(int, "x").exception(), ValueError)


@forking
def test_an_exception_that_cannot_be_sent_is_told_in_words(forks):
    assert "it cannot be pickled" in str(forks.submit(raise_local_error).exception())


@forking
def test_a_job_that_is_stopped_returns_what_it_has(forks):
    future = forks.submit(count_until_stopped)
    until(lambda: forks.checkpoint_count)
    forks.stop([future])
    assert future.result() == forks.checkpoint_count


@pytest.mark.slow
@forking
def test_an_idle_worker_that_is_killed_is_replaced(forks):
    os.kill(first := forks.submit(os.getpid).result(), signal.SIGKILL)
    until(lambda: state(first) == "Z")
    assert forks.submit(os.getpid).result() != first


@forking
def test_leaving_a_pool_lets_a_running_job_remove_its_files(tmp_path):
    with ElasticPool(2, 0) as pool:
        pool.submit(sleep_beside, tmp_path / "file")
        until((tmp_path / "file").exists)
    assert not (tmp_path / "file").exists()


@pytest.mark.slow
def test_a_job_that_ends_its_worker_twice_is_lost_alone():
    with LocalPool(2) as pool:
        lost = pool.submit(os._exit, 3)
        other = pool.submit(abs, -1)
        with pytest.raises(WorkerLost, match="status 3"):
            lost.result()
        assert other.result() == 1


@pytest.mark.slow
def test_the_error_of_an_initializer_is_that_of_the_job():
    with LocalPool(1, partial(int, "x")) as pool:
        assert isinstance(pool.submit(abs, 1).exception(), ValueError)


def test_a_worker_that_cannot_start_is_not_blamed_on_its_job(monkeypatch):
    monkeypatch.setattr(
        "emulators.support.bootstrap.dependencies.CHILD_PREAMBLE", "import os; os._exit(9);"
    )
    with LocalPool(1) as pool, pytest.raises(UsageError, match="no process can be started"):
        pool.submit(abs, 1).result()
