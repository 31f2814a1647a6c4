"""Reads CSV files, Arrow files and DataFrames as tables with named columns."""
