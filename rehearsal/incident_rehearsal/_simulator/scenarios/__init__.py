"""Simulated incidents with their ground truth. The seed varies only names, sizes and timing."""
