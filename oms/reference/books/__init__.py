"""The reference engine's counterpart of `oms/_core/books`: order books."""
