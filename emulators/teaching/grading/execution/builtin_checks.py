"""The checks that apply to every run, whatever a case asks for.

Each has a name, which its violations carry as their `property`, and a sentence for the report.
"""

NO_FAILURE_CHECK = "no_failure"
NO_FAILURE = "The run ends without a failure."

EFFORT_CHECK = "effort"
REASONABLE_EFFORT = "A run reaches its end or its limit within reasonable time and memory."

MESSAGES_CHECK = "messages"
SOME_MESSAGES = "The devices send messages."

BUILTIN_CHECKS = (NO_FAILURE_CHECK, EFFORT_CHECK, MESSAGES_CHECK)
GENERAL_EXPECTATIONS = (NO_FAILURE, REASONABLE_EFFORT, SOME_MESSAGES)
