"""The workspace: a full-window page in which the reader writes a lab and runs its tests.

During the build:

steps.py       cuts the built lab pages into steps and an ending
handout.py     renders a handout, with an anchor for each rule and clause
pages.py       writes one page per workspace, from page.html

In the page:

main.js        entry point; connects the panes and follows the address
lab.js         reads the lab's description from the page
steps.js       the Step tab: the checklist, and the current step with its hints and rules
rules.js       quotes the handout's rules, and finds the clause that a failure cites
demos.js       runs a step's demo cells on the reader's code
files.js       an editor for each file, with the lines that ran before the selected failure
tests.js       the Tests tab: runs tests and lists them
problems.js    groups the failed tests, with one line for each problem
details.js     shows the selected test; debugger.js records its run, and source.js its source
advice.js      shows advice about the code, even on a pass
banner.js      announces a passed check, or a finished step or lab
play.js        the Play tab, which hosts the stage (stage.js) of `autograder.play`
replays.js     asks Python about the game; stored_game.js keeps it, and saved_test.js shows its test
results.js     saves each test's latest result
baselines.js   keeps copies of the files that passed, with which a failure is compared
layout.js      resizes the columns, switches between the tabs, and sets the theme
versions.js    keeps and restores earlier versions of a file
transfer.js    exports and imports; uploads.js and progress_file.js read the files to import
backup.js      requests persistent storage, and reminds the reader to export
dialog.js      opens a modal dialog

Each lab has a page `workspace-LAB.html`. The first two challenges of `gossip` have their own, because a
course reaches the others months later. The steps are those of `autograder/base/steps.py`:

- A step begins with the page's paragraph marked `{.lessons}`, if any, which links to the chapters to read.
- Its hints are the dropdowns "Hint: a question", "Hint: the idea" and "Hint: an outline".
- Its approach is shown in place or as its first hint. The switch is that of `book/tooling/modes.py`.
- Its rules are those that the page quotes, followed by the others that its tests cite with `@enforces`.
- It opens the first of its files.
- It puts the cursor at its first unfinished stub or, if it has none and the file is newly opened, at the
  file's first one. After a reload, the cursor returns to its place instead. The page never selects
  code, and opening a step does not focus the editor, so a stray key changes nothing.
- Its cells with the tag `demo` get a button, and one with the tag `play` becomes a button that opens
  the Play tab. Other cells are left out, and so are the terminal's commands.

The sections "Finish the lab", "After you pass" and "What comes next" are the ending. It follows the steps
in the checklist, and has all their tests.

`?play` in the address, or in a link of a step, opens the Play tab, and `?play=GOAL` a challenge. With an
untouched stub, the tab shows a stored recording of our solution, and Python is not loaded until it is
needed. The ending of a finished lab opens the game running from its start, with the lab's `EXAMPLE` if
the reader has made no move. A game is stored like a result, and is not exported.

A result has a stamp: hashes of the lab's tests and of the files that its test uses, which Python finds as
it does for `autograder next`. A pass whose stamp no longer matches stays in the counts as old, but earns
no tick until it is rerun or the edit is undone. When the last unsolved test passes, the old passes are
rerun. An old failure is listed as a problem only until a later run has a result in its step. The
editor's marks also need a matching stamp.

As in a terminal, a failure that the step's unwritten code explains is "Not finished yet", and breaks no
guarantee. "Run all steps" ends at the first step that failed.

A failed test's baseline is the version of the files with which it last passed on all seeds or, if it never
has, the version that first finished the nearest earlier step. The field "Changed" names the functions
that differ from the baseline, except in a failure at a stub. If the test itself passed with other files,
its failure is listed first and begins with the diff. Python compares the files (`../edits.py`), with the
code that the terminal uses. A workspace keeps all its baselines in one record, which has each distinct
text once. They are not exported, and a damaged one is ignored.

Every edit is saved in `localStorage`, and other tabs follow it. Up to 30 earlier versions of each file
are kept: the oldest, the latest ten, and others spread over the time between. When the storage is full,
baselines are dropped first, then saved results, and then the oldest versions. If the file still does not
fit, the page warns and keeps it in memory for export.

An export has the changed files of all labs as `labs/LAB/FILE`, and the passes with their stamps. It omits
unchanged stubs, which could overwrite work on the reader's computer. An import takes up to 200 files of
1 MB each, loose or in zips of up to 50 MB, and replaces an edited file only if the reader selects it.
It adds the reader's own modules, and names the Python files that it cannot place. Neither needs Python,
so both work while it is loading or busy.
"""
