"""Underlying reasons for a finding, traced from one object to the next."""
