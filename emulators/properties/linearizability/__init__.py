"""Linearizability: sequential specifications, the search for an order, and its explanation."""
