"""The reference engine's counterpart of `oms/_core/checks`: the checks of orders."""
