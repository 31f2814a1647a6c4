"""Copies a running venue, and makes a new venue from a copy."""
