"""Incident bundles: recorded cluster data served through the ports. See docs/reference/formats.md for the layout."""
