"""Providers that are called through Pydantic AI, which follows the differences between their APIs.

The client libraries take seconds to import, so ``request`` and ``clients`` are imported for the first request.
"""
