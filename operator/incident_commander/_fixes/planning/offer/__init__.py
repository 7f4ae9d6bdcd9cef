"""The place of the return to the last working state among the plans."""
