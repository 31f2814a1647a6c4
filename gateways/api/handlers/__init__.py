"""The routes of the API, and the functions that answer them."""
