"""The wait for a response to a request, and the vote before a write that has waited."""
