"""Delivers the messages of subscribed channels to a client of any protocol."""
