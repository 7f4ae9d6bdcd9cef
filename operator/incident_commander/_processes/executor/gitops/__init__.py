"""Fixes that go through git. The executor is the only process with forge credentials."""
