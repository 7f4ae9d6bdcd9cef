"""Adapters of the ``Renderer`` port."""
