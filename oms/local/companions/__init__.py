"""The processes that run beside a venue's nodes and gateways, and the code that only they need.

They keep the reporting database, and provide a test venue's simulated traders, counterparty and
controls. They never import the command line.
"""
