"""The recorded states of a run's nodes, as text for a terminal and as data for pages.

`states.js` fills the node boxes and the inspector of a diagram or a log.
"""
