"""Forecasts of when a resource reaches its limit. Pure; docs/reference/forecasting.md describes the method."""
