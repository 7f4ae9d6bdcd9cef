"""The diagnosis agent, which publishes the results of ``_diagnosis`` and votes on whether a plan fits the cause."""
