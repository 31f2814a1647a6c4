"""Reads the reporting database for reports, statements and audit trails."""
