# Jupyter Book settings. `make book` builds the site and `make serve` serves it. book/_toc.yml lists the pages.
title: Distributed systems, in Python
author: "" # if set, the footer shows "By" and this name
logo: static/logo.svg
copyright: "2026"
only_build_toc_files: true
exclude_patterns: [_build]

execute:
  execute_notebooks: cache # unchanged chapters are not executed again; see book/tooling/sphinx.py
  timeout: 600 # seconds per cell, with room for a heavily loaded machine
  allow_errors: false
  stderr_output: error # output on stderr fails the build

parse:
  myst_enable_extensions: [colon_fence, deflist, dollarmath, attrs_block, attrs_inline]
  myst_url_schemes: [mailto, http, https]

# `make address URL=...` sets the public address of the repository and the book, in pyproject.toml.
repository:
  url: "" # overrides the public address in the pages' buttons
  path_to_book: book
  branch: main

# With a hub URL and the repository URL, each chapter that has code cells gets a launch button.
launch_buttons:
  notebook_interface: classic # Jupyter Notebook; for `jupyterlab`, see book/instructors_book.md
  binderhub_url: "" # such as https://mybinder.org
  jupyterhub_url: ""
  thebe: false # it would load scripts from the internet

html:
  baseurl: "" # overrides the book's public address in link previews
  favicon: static/logo.svg
  use_repository_button: false # for `repository.url`; a public address on GitHub or GitLab always has a button
  use_issues_button: false
  extra_footer: >-
    An independent project, not affiliated with MIT.
    <a href="_static/browser/LICENSES.txt">Licenses of the in-browser Python and editor</a>
  home_page_in_navbar: false # the logo links to it

latex:
  use_jupyterbook_latex: false

sphinx:
  local_extensions:
    book.tooling.sphinx: .
    book.tooling.address: .
    book.tooling.edition: .
    book.tooling.prerequisites: .
    book.tooling.previews: .
    book.tooling.redirects: .
    book.tooling.cli_reference: .
    book.tooling.puzzle_list: . # loads static/puzzle_cards.css and static/puzzle_cards.js
    book.tooling.search: . # loads static/search.js
  extra_extensions: [sphinx.ext.autodoc, sphinx.ext.napoleon]
  recursive_update: true
  config:
    book_labs: [] # the labs of your edition, such as [kv, lock, raft]; empty means all
    book_outlines: true # false leaves out the most detailed hint of each step
    book_approaches: true # false leaves out each step's approach, and the outlines with it
    book_mode: guided # or design, which folds each approach as a hint; readers can switch
    # The API reference pages are generated from Google-style docstrings.
    default_role: literal # `name` in a docstring is code
    add_module_names: false
    autodoc_member_order: bysource
    napoleon_numpy_docstring: false
    napoleon_use_ivar: true
    python_use_unqualified_type_names: true
    toc_object_entries_show_parents: hide
    # The build is offline, so it cannot link to the standard library. Type variables have no entry.
    nitpick_ignore_regex:
      - ["py:.*", '(_?asyncio|collections\.abc|pathlib|random|typing)\..+']
      - ["py:.*", '(.+\.)?[A-Z]\w*[a-z]T']
      # Internal types, which some signatures mention, have no entry either.
      - ["py:class", '(autograder\.(base\.verdict|cluster|maelstrom|suites)|autograder\.checkers\.\w+|labs\.node\.hosts|msgspec)\..+|(autograder\.base\.failure\.)?(Parts|Traceback)|FastPath|State|Exploration|Scenario']
    copybutton_prompt_text: "$ " # in a block with prompts, copy the commands without their output
    numfig: false # no text refers to a caption by its number
    html_math_renderer: mathml
    html_static_path: [static]
    html_css_files: [site.css] # only the front page links front.css
    html_js_files: [[print.js, { defer: defer }]]
    html_show_copyright: false
    html_show_sourcelink: false
    html_last_updated_fmt: null
    html_context: { default_mode: auto }
    html_theme_options:
      logo: { alt_text: Home } # its text is the title
      navbar_persistent: [] # the sidebar already has a search field
      search_bar_text: Search this book
      show_toc_level: 2
      pygments_light_style: a11y-high-contrast-light
      pygments_dark_style: a11y-high-contrast-dark
    nb_execution_raise_on_error: false # warnings also fail the build, and report every chapter
    nb_execution_show_tb: true
    nb_ipywidgets_js: {} # pages store no widgets, so they need no external scripts
    nb_merge_streams: true
