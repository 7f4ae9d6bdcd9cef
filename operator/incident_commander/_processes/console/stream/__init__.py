"""The live stream of Incident summaries."""
