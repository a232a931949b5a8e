"""The picture of the network: marks as cards and tables, links, and their places in a frame."""
