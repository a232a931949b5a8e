"""The commands, each a function from a request to a result.

Terminal, site, window, notebook and scripts make a request, and present its result.
"""
