"""Analysers for latency and saturation: CPU, disks, the network and traffic."""
