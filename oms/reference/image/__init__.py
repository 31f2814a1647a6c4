"""The reference engine's counterpart of `oms/_core/image`: snapshots and digests."""
