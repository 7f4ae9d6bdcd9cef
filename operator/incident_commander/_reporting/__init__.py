"""Turn stored Incidents into summaries, views, reports, records and prompts. No module here performs I/O itself."""
