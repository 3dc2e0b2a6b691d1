# Publishes the book on the GitHub Pages of this repository or fork. Enable it once under
# Settings > Pages > Source: GitHub Actions. Until then, the workflow only prints a notice.
name: book

on:
  push:
    branches: [main]
  workflow_dispatch:

permissions:
  contents: read
  pages: read

concurrency:
  group: book
  cancel-in-progress: true

jobs:
  pages:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      url: ${{ steps.site.outputs.url }}
    steps:
      - id: site
        name: Find the site's address, if Pages is enabled
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          if ! url=$(gh api "repos/$GITHUB_REPOSITORY/pages" --jq 'select(.build_type == "workflow").html_url' 2>error); then
            grep -q 'HTTP 404' error || { cat error >&2; exit 1; }
            url=
          fi
          echo "url=$url" >>"$GITHUB_OUTPUT"
          if [ -z "$url" ]; then echo "::notice::To publish the book, set Settings > Pages > Source to GitHub Actions."; fi

  build:
    needs: pages
    if: needs.pages.outputs.url != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-python@v6
        with:
          python-version: "3.12"
          cache: pip
          cache-dependency-path: autograder/_metadata/requirements.txt
      - run: make book
        env:
          BOOK_URL: ${{ needs.pages.outputs.url }} # for link previews
      - uses: actions/upload-pages-artifact@v5
        with:
          path: _build/html

  publish:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
