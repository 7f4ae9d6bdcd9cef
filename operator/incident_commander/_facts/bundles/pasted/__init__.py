"""Conversion of pasted kubectl output and logs into a bundle."""
