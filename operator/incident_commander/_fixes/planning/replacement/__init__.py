"""The check for every step that replaces or removes pods, whatever its action or trigger. Pure.

``order`` predicts which pods go down, ``availability`` compares that with the limits, and ``differences`` and
``pending_config`` find what else would change. ``approval`` turns the results into reasons for approval.
``gate`` decides for fixes, undos, clean-ups and resumes alike whether the resulting state is safe.
"""
