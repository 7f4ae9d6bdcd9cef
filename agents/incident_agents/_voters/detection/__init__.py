"""The detection agent: checks that the symptom is real and still present."""
