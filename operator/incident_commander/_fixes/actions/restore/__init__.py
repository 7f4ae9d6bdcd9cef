"""The restore of any object to a recorded state, for the actions and for ``kubectl incident revert``. Pure."""
