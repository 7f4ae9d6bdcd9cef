"""The undo that a user requests after another client has changed a part of the fix."""
