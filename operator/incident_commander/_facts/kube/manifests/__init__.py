"""YAML and JSON that users write, read as kubectl reads them."""
