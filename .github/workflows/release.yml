name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/languages
      - run: make test check test-system
      - name: Check that the tag is the version
        run: test "$(node build/bin/main.cjs --version)" = "blumfeld ${GITHUB_REF_NAME#v}"
      # Ubuntu's mirror has no packages for arm64, so the image takes Debian's.
      - run: sudo apt-get install --yes --no-install-recommends debian-archive-keyring mmdebstrap
      - run: make release
      - uses: actions/upload-artifact@v7
        with: { name: release, path: build/release, overwrite: true, if-no-files-found: error }
  # Each target has its own job, so that a failure skips no other target.
  github:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: release, path: build/release }
      - run: .github/publish github
        env:
          GH_TOKEN: ${{ github.token }}
  npm:
    needs: build
    if: vars.TO_NPM == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: release, path: build/release }
      - uses: actions/setup-node@v7
        with:
          # Trusted publishing needs npm 11.5.1 or newer.
          node-version: 26
      - run: .github/publish npm
  pypi:
    needs: build
    if: vars.TO_PYPI == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v8
        with: { name: release, path: build/release }
      - run: mkdir dist && mv build/release/*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
        with:
          skip-existing: true
  maven:
    needs: build
    if: vars.TO_MAVEN == 'true'
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: release, path: build/release }
      - run: .github/publish maven
        env:
          GPG_KEY: ${{ secrets.GPG_KEY }}
          MAVEN_TOKEN: ${{ secrets.MAVEN_TOKEN }}
          MAVEN_UPLOAD: https://central.sonatype.com/api/v1/publisher/upload
  image:
    needs: build
    if: vars.IMAGE != ''
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: release, path: build/release }
      - run: .github/publish image
        env:
          IMAGE: ${{ vars.IMAGE }}
          IMAGE_CREDENTIALS: ${{ secrets.IMAGE_CREDENTIALS }}
