"""The orders and trades of an account, as this gateway keeps them."""
