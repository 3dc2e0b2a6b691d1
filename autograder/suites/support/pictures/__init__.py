"""The moves, labels and narration that several labs' games and stages share."""
