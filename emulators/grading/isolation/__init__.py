"""What a graded program may do to the computer on which it runs."""
