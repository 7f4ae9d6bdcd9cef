"""Fault families that seeds enumerate instead of drawing them by weight."""
