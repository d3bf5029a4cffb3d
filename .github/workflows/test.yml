name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 75
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/languages
      - run: .ci/run
  macos:
    runs-on: macos-26
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: make run
        run: |
          set -m
          make run &
          broker=$!
          trap 'kill -- "-$broker"; wait' EXIT
          until curl --silent --fail --output /dev/null http://localhost:9080; do
            kill -0 "$broker"
            sleep 1
          done
          node build/bin/main.cjs topic create first
          echo hello | node build/bin/main.cjs produce first
          node build/bin/main.cjs consume first | grep hello
      - run: make test
  short:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-26, windows-2022]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npm run build
      - run: node build/bin/main.cjs --version
      - run: node build/bin/main.cjs run --topic orders -- node build/bin/main.cjs produce orders hello
      - run: node build/bin/main.cjs run --brokers 3 --topic orders -- node build/bin/main.cjs produce orders hello
