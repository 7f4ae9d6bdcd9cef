"""Released functions that fit a model of delay propagation. Diagnosis does not use them."""
