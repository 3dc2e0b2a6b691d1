"""Requests and operations in flight: their deadlines, outcomes, messages and rates."""
