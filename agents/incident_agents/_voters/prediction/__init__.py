"""The prediction agent: forecasts resource exhaustion and weighs acting against waiting."""
