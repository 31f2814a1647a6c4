"""Publishes the topics of accounts and instruments to subscribers."""
