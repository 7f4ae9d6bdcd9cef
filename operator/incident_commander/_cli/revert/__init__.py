"""``revert``: revert recorded changes with the user's own credentials."""
