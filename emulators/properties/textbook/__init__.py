"""The properties of the textbooks: mutual exclusion, election, consensus, multicast, liveness."""
