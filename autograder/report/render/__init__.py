"""Rendering of diagrams.

`diagram_data` builds the data from which `svg` draws the static diagram and `diagram.js` the
interactive one. The width changes in a browser, so `layout.js` and `svg.js` repeat the rules of
`layout` and `svg`.
"""
