"""The worker pools of `sweep`, `stress` and `grade`. Each is a `concurrent.futures.Executor`.

Start with `pool`. The standard process pool would not do: one dead worker fails all its running
jobs, and it cannot ask a job for its progress or for partial results.

pool         the common interface, and the pools that work inside this process
local        pools of processes on this machine
cluster      the pool on a Dask cluster
file_bundle  takes the files of a program to the machines of a cluster
process      starts a worker process and talks to it, as the parent
worker       the main loop inside a worker process, and what a job can ask of it

**If a worker dies**, no result is lost: its job is retried once in a new process. If that process
dies too, the job is to blame and raises `WorkerLost`, which its caller turns into a verdict. A job
whose code cannot be interrupted raises it without a retry. Other jobs are not affected.

**Ctrl-C** is handled by the process that owns the pool, and workers ignore it. Leaving the pool's
`with` block for any reason cancels the waiting jobs, interrupts the running ones, and ends all
workers. The workers also end if the owning process is killed.
"""
