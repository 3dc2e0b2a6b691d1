"""The workspace: a full-window page in which the reader writes a lab and runs its tests.

During the build:

steps.py       cuts the built lab pages into steps
handout.py     renders a handout, with an anchor for each rule
pages.py       writes one page per workspace, from page.html

In the page:

main.js        entry point; connects the panes and follows the address
lab.js         reads the lab's description from the page
steps.js       left pane: the checklist, and the current step with its hints and rules
files.js       middle pane: an editor for each file
tests.js       right pane: runs tests and lists them; details.js shows the selected one
results.js     saves each test's latest result
layout.js      resizes the panes, switches between them on a phone, and sets the theme
versions.js    keeps and restores earlier versions of a file
transfer.js    exports and imports files; uploads.js reads the files to import
dialog.js      opens a modal dialog
"""
