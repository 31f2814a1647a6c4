"""Sends the gateway's commands and queries to the nodes, and waits for their outcomes."""
