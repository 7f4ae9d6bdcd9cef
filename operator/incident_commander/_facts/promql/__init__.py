"""Build and parse PromQL, and match its series to objects."""
