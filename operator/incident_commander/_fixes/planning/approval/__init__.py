"""The rules that make a plan need approval in mode Auto. ``table.py`` lists them."""
