"""Compares this node's clock with those of the other nodes, and guards the log's time."""
