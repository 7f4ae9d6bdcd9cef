"""Measure requests, queues, symptoms and the level of service from time series."""
