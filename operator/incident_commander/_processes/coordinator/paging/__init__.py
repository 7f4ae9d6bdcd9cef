"""The reads and waits around a page. ``_attention`` decides whether to page."""
