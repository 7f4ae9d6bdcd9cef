"""Parse, shorten and search text, such as addresses, documents and phrases. Pure."""
