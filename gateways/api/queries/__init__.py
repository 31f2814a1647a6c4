"""Finds and describes orders and accounts, without changing them."""
