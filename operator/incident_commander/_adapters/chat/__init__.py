"""Listeners for button clicks in chat messages."""
