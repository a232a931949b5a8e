"""Jobs on several cores and on a Dask cluster: the same records, whatever is lost on the way."""

import os
import re
import socket

import pytest

from emulators.execution.workers.cluster import ClusterPool
from emulators.execution.workers.pool import ClusterErrorText
from emulators.support.base.errors import UsageError
from emulators.teaching.classroom.batch.isolated_process import GradingJob, grade_in_parallel
from tests.framework.teaching.classroom.batch.cheating_submissions import entry


def jobs(count):
    wrong = entry("wrong", in_run="raise ValueError")
    few = {"seeds": 1, "in_turns": True, "names": (("Gossip", "Gossip"),)}
    return [GradingJob(1, entry(f"right{n}") if n else wrong, **few) for n in range(count)]


def grades(records):
    return {
        record.name: [(verdict["name"], verdict["outcome"]) for verdict in record.verdicts]
        for record in records
    }


@pytest.fixture(scope="module")
def expected():
    return grades(grade_in_parallel(jobs(4), 1))


@pytest.mark.very_slow
def test_a_cluster_that_is_not_there_is_one_line(monkeypatch):
    from distributed import Client

    soon = lambda address, timeout: Client(address, timeout="0.5s")  # noqa: E731
    monkeypatch.setattr("distributed.Client", soon)
    with socket.socket() as silent:  # a port of ours, where nobody listens
        silent.bind(("127.0.0.1", 0))
        address = f"tcp://127.0.0.1:{silent.getsockname()[1]}"
        with pytest.raises(UsageError, match=re.escape(address)):
            list(grade_in_parallel(jobs(1), 1, address))


@pytest.fixture
def cluster():
    distributed = pytest.importorskip("distributed")
    with distributed.LocalCluster(
        n_workers=2, threads_per_worker=1, dashboard_address=None, silence_logs=50
    ) as made:
        yield made


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_a_worker_that_is_killed_costs_no_grade(cluster, expected):
    records = grade_in_parallel(jobs(4), 1, cluster.scheduler_address)
    done = [next(records)]
    os.kill(cluster.workers[0].pid, 9)
    assert grades([*done, *records]) == expected


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_a_cluster_that_has_lost_its_last_worker_says_so(cluster, monkeypatch, capsys, snapshot):
    monkeypatch.setattr("emulators.execution.workers.cluster.NO_WORKER_TIMEOUT", 1)
    records = grade_in_parallel(jobs(20), 1, cluster.scheduler_address)
    next(records)
    cluster.scale(0)
    with pytest.raises(UsageError) as error:
        list(records)
    address = cluster.scheduler_address
    assert str(error.value).replace(address, "ADDRESS") == snapshot
    assert any(address in line and "1 s" in line for line in capsys.readouterr().err.splitlines())


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_a_cluster_that_has_lost_its_scheduler_says_so(cluster, snapshot):
    records = grade_in_parallel(jobs(20), 1, cluster.scheduler_address)
    next(records)
    address = cluster.scheduler_address
    cluster.sync(cluster.scheduler.close)
    cluster.shutdown_scheduler = False  # or else the teardown waits 30 seconds for it
    with pytest.raises(UsageError) as error:
        list(records)
    assert str(error.value).replace(address, "ADDRESS") == snapshot


@pytest.mark.very_slow
@pytest.mark.filterwarnings("ignore")
def test_a_result_that_dask_spoils_is_computed_again(cluster, tmp_path):
    def spoilt_once(mark):
        if not mark.exists():
            mark.touch()
            raise TypeError("cannot unpack non-iterable Record object")
        return "done"

    with ClusterPool(cluster.scheduler_address, ClusterErrorText()) as pool:
        assert pool.submit(spoilt_once, tmp_path / "mark").result() == "done"
