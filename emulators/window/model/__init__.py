"""What the views show: the thread of the run, its snapshots, and the selection."""
