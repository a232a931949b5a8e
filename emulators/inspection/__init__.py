"""Reading students' objects and source, without running their code."""
