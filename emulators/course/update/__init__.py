"""Update of a student's folder: newer files arrive, and the student's work stays."""
