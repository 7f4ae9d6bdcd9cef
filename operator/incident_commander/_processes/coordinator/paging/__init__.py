"""The reads and waits around a page. ``attention`` decides whether to page."""
