"""What programs of earlier releases import. Nothing else in the framework uses it."""
