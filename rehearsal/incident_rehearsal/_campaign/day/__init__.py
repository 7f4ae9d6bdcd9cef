"""Trials that last a simulated day, in which one event follows another."""
