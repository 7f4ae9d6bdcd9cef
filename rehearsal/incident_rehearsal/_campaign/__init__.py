"""Campaigns of simulated outages in worlds that are generated from seeds."""
