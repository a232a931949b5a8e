"""The deterministic simulator. It knows devices and messages, but no lecture, property or command.

The student modules beside this folder, such as `Device` and `Medium`, belong to the same layer.

- `simulation`: the path of a message, the timing of networks, injected faults, and endless loops.
- `stand_ins`: loads a program, with deterministic `time`, `random` and `threading`.
- `events`: what happens in a run, and how it is counted, printed and recorded.
- `scenarios`: topologies, latencies and faults as plain data, and the files that describe them.
- `options`: how an option is declared, and the options of a run.
- `inspection`: reads a program's objects and source code.
- `kernel`: the scheduler, which runs blocking functions as coroutines on a virtual clock.
"""
