"""Watches the node's CPU, disk, tables and gateways, and reports what is slow or full."""
