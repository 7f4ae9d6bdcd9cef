"""Reading one namespace's timeline, directly or through a ChangeQuery to which both journals respond."""
