"""The reference engine's counterpart of `oms/_core/trading`: matching."""
