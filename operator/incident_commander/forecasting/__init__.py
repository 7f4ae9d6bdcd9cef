"""Forecasts of when a resource reaches its limit. Pure; docs/forecasting.md describes the method."""
