"""The resumption table, which decides whether work on an Incident starts again."""
