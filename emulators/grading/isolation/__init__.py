"""What a graded program may do to the computer on which it runs.

Start with `access_rules`. When a class is graded, `confinement` enforces them. Otherwise
`sandbox_warnings` only tells the student what would be blocked, and listens through `audit_hook`.
"""
