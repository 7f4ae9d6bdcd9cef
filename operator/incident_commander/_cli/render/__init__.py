"""Terminal views. They fit 80 columns, work without colour and escape control characters."""
