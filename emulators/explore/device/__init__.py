"""One device of a search: it runs alone, and is known by its fingerprint."""
