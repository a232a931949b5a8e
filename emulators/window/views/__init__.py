"""The views of the main window: each shows one aspect of the present step."""
