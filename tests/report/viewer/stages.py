"""Helpers that read a moment of a recording, as the stage does."""

from bisect import bisect_right


def _values_at(tracks, time):
    ends = ((track, bisect_right(track, time, key=lambda change: change[0])) for track in tracks)
    return [track[end - 1][1] for track, end in ends if end and track[end - 1][1] is not None]


def actors_at(recording, time):
    return _values_at(recording.actors, time)


def rows_at(recording, time):
    return _values_at(recording.rows, time)


def sentences(recording):
    return [line.text for line in recording.narration]
