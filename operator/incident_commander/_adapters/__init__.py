"""Implementations of the ports: one package per port, one module per product.

Only the commands and the processes that set up connections import adapters. Decision logic depends only on ports.
"""
