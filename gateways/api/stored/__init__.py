"""Reads from the reporting database what the gateway's memory and the nodes lack."""
