"""Converts each format of recorded market data to messages."""
