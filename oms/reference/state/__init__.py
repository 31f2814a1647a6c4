"""The reference engine's counterpart of `oms/_core/state`: accounts and sessions."""
