"""The parser of command lines, and the options that it takes."""
