"""Checks orders and their changes, and translates them to commands."""
