"""The ports as one caller of a shared server may use them. Each reviews the caller before every request."""
