"""The lab's pytest plugin under its released import path, as in `-p oms.lab.pytest_plugin`."""

from pytest_quorate.lab import market, moving_market

__all__ = ["market", "moving_market"]
