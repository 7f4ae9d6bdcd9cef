"""``kubectl incident propose``."""
