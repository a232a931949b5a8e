"""What a person does to a run besides faults: requests, early timeouts, and live runs."""
