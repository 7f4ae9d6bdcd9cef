"""The path from the alert to the suspect. It is only displayed: no decision reads it."""
