name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  folders:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        run: echo "names=$(compat/run declared | cut -d ' ' -f 1 | uniq | jq -Rnc '[inputs]')" >> "$GITHUB_OUTPUT"
  compat:
    needs: folders
    strategy:
      fail-fast: false
      matrix:
        folder: ${{ fromJSON(needs.folders.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v6
        with:
          # The tests of the last release come from the history.
          fetch-depth: 0
      - uses: ./.github/actions/languages
      - run: make build
      # Only root can install Debian's packages and create network namespaces.
      - run: sudo --preserve-env env "PATH=$PATH" compat/run "$FOLDER"
        env:
          FOLDER: ${{ matrix.folder }}
