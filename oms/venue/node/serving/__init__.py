"""Answers the requests that reach the node's ROUTER socket: reads, replays and transfers."""
