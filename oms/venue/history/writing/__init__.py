"""Applies the log to the reporting database, and migrates or rebuilds its tables."""
