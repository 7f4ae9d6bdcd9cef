"""The optional process that runs ``helm rollback`` as the account that a team has lent."""
