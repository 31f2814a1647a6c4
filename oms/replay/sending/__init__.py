"""Sends a recording's orders to a running venue, and reports the result."""
