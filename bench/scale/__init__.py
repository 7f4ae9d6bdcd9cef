"""The cost of an Incident in a large cluster: latency, API calls, concurrency and memory."""
