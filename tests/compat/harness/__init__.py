"""Runs the product under test: its paths, keys, temporary databases, service and webhook receiver."""
