"""Judges a venue's health from the status of its processes."""
