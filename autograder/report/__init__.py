"""Grade reports and message diagrams.

`terminal` and `page` present a grade. For diagrams, start with `diagram.draw`: it takes a `Scene`,
`events` turns the scene's trace into labeled events and selects the ones to show, and `render` draws
them as SVG and HTML. `viewer` shows a whole run, and `diagram_files` puts a test's outcome into it.

A diagram is self-contained and needs no network. It has a lane for each client and node, and a labeled
row for each event. In a failure, at most ten rows are expanded at first, unless the lab's own
`Timeline` selects more.
"""
