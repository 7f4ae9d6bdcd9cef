"""Authentication and authorisation of console users."""
