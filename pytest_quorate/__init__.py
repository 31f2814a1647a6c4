"""Quorate's pytest plugins, which pytest loads in every run once Quorate is installed.

They are outside the package `oms`, and import it only when a test uses one of their fixtures. A
project with its own module named `oms` can therefore still run its other tests.
"""
