"""The autonomy table, which decides who applies a fix. ``planning/_autonomy`` measures its facts."""
