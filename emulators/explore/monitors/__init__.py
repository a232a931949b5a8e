"""Properties in a search: what they see, and how their state is kept."""
