"""Deprecated functions and classes of earlier releases that have no direct successor.

``moved.txt`` maps their old import paths to these modules, which load on first use. The product never imports them.
"""
