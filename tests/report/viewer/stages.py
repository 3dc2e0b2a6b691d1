"""Helpers that read a moment of a recording, as the stage does."""

from bisect import bisect_right

from msgspec.structs import replace


def _values_at(tracks, time):
    ends = ((track, bisect_right(track, time, key=lambda change: change[0])) for track in tracks)
    return [track[end - 1][1] for track, end in ends if end and track[end - 1][1] is not None]


def actors_at(recording, time):
    return _values_at(recording.actors, time)


def _with_all_chips(track):
    chips = []
    for time, row in track:
        chips = [*chips[: row.kept], *row.chips] if row else []
        yield time, row and replace(row, chips=chips, kept=0)


def rows_at(recording, time):
    return _values_at([[*_with_all_chips(track)] for track in recording.rows], time)


def sentences(recording):
    return [line.text for line in recording.narration]
