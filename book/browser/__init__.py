"""Runs labs and chapter cells in the reader's browser, on Python compiled to WebAssembly.

During the build:

needs.py       records what each cell needs in order to run: a lab's solution, or a notebook
marks.py       writes those records into the page, and marks lab files and checks
workspace/     the full-window page in which a lab is written, and its scripts
pack.py        copies the scripts, the runtime and the course's public code into the site

In the page:

main.js        entry point; adds the buttons of cells and questions
records.js     reads the records from the page
labs.js        links a lab's pages to its workspace
folds.js       opens the fold that a link leads to
diagram.js     shows the diagram of a run in a sandboxed frame
progress.js    shows which tests of each lab have passed; terminal.js names those that cannot run
passes.js      saves the passed tests; stamps.js ties each to the code that passed it
cells.js       runs a chapter's cells
editors.js     CodeMirror editors, with completion.js, indentation.js, ran_lines.js and syntax.js
analysis.js    controls a second worker, which answers the editors' requests
storage.js     saves code, results and progress; edition.js keeps the sites of one origin apart
python.js      controls the worker and the status bar
dom.js         creates elements
fetch_file.js  downloads a file, and decompresses it unless the host already has
missing_files.js   offers to reload a page that lacks a script or a style sheet

In a web worker, which the page can terminate:

worker.js      loads Python; unpack.js unpacks its archives
bytecode.py    caches the course's compiled code, which bytecode.js keeps between visits
runner.py      runs cells, games and tests
testing.py     runs the suites on the inline host and reports their results
edits.py       describes what the reader has changed since a failed test's baseline
analysis.py    finds completions, signatures and syntax errors, in that second worker

`runtime/` holds Pyodide, the packages that the suites import, and CodeMirror, with their licenses and
hashes. It is committed so that the book builds offline; `fetch.py` rebuilds it from npm and PyPI,
with the versions that `npm/` and `requirements.txt` pin, and `precompile.py` adds the libraries' bytecode.
`NOTICES.txt` has the licenses of the libraries that are compiled into those files.

The runtime is at most 10.5 MB, loads only in a workspace or when the reader presses a button, and
contains only files that students may have. A cell's needs decide whether it gets a button or a note.
Jedi (0.6 MB) is downloaded in addition when the reader first types, and networkx when it is imported.

A failed or stalled download is named in the status bar, next to the button "Try again".

The page survives a crash of the worker. A worker has no signals, so `LoopGuard` stops infinite loops by
counting their iterations with `sys.monitoring`. A loop inside C code, such as `sum(itertools.count())`,
needs the Stop button, which restarts Python.

"Download SVG" converts a figure in the page (`svg.js`), because many figures are HTML and only the page
knows their current state.
"""
