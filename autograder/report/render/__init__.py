"""Rendering of diagrams.

`diagram_data` builds the data from which `svg` draws the static diagram and the viewer's Sequence the
interactive one. The width changes in a browser, so `layout.js` and `shapes.js` in
`viewer/scripts/sequence` repeat the rules of `layout` and `svg`.
"""
