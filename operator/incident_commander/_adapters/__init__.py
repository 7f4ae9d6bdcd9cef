"""Implementations of the ports: one package per port, one module per product.

Only ``runtime``, ``gateway`` and ``cli`` import adapters. Decision logic depends only on ports.
"""
