"""A network as data: topology, latency, faults; read from scenario files and options."""
