"""The node's event log: its files, its indexes and its archived days."""
