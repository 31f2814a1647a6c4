"""The reference engine's counterpart of `oms/_core/admin`: administrative commands."""
