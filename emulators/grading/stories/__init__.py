"""Stories of a case: what they can do to a run, and the adversary that carries it out."""
