"""Finds the other environments that an edit to a repository reaches."""
