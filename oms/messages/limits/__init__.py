"""The table of the limits and settings of accounts, and the engine's declarations for them."""
