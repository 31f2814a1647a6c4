"""Typed queries of the reporting database, for the gateways and the command line.

Each file has one subject. Its functions take an open connection and block, so a gateway calls them
in a thread. Amounts are in units of 0.0001. Waiting, caching and rejecting are left to the callers.
"""
