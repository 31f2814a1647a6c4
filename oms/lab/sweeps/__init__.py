"""Runs a backtest for many settings, in worker processes or through a user's executor."""
