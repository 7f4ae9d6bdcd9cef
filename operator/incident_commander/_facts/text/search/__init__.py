"""Text search over past incidents, shared by the memory stores."""
