"""The worker pool of `sweep`, `stress` and `grade`: a `concurrent.futures.Executor`.

pool         the interface, and the pools that work in this process
local        pools of processes on this machine; `process` starts one
cluster      the pool on a Dask cluster; `file_bundle` takes a program's files there
worker       the main loop of a worker process, and what a job can ask of it

**A worker that dies** costs no result: its job is done once more, by a new process. If that one
dies too, the job is the cause and raises `WorkerLost`, from which its caller makes a verdict. So
does a job whose code cannot be interrupted, without a second try. Other jobs are not affected.

**Ctrl-C** is for the process that has the pool; workers ignore it. Leaving the pool's `with` block,
for whatever reason, cancels the jobs that wait, interrupts those that run, and ends all workers.
They also end when that process is killed.
"""
