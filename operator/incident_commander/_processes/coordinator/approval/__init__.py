"""The withdrawal of a request, and the vote before a write that has waited."""
