"""The requests, responses and errors of the API, and the formats of their fields."""
