"""Follows the topics of accounts and instruments, and keeps their recent state."""
