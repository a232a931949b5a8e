"""Failures in the picture: lights, the step and sentence of a failure, and what its diagram shows."""
