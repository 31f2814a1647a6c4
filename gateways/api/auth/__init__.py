"""Authenticates the users of the API, and limits their requests."""
