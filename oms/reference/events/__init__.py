"""The reference engine's counterpart of `oms/_core/events`: the writing of events."""
