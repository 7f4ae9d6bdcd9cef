"""The verdict and undo tables, which decide whether a fix worked and whether it stays."""
