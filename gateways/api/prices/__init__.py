"""Computes bars, closing prices, holdings and profits from trades."""
