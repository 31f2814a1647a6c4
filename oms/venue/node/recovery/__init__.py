"""Writes snapshots, and restores the engine from a snapshot and the log."""
