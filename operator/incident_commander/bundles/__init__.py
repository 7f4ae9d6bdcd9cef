"""Incident bundles: recorded cluster data served through the ports. See docs/formats.md for the layout."""
