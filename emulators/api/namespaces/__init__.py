"""Small groups of names, each of which an entry module offers under one name."""
