name: release
on:
  push:
    tags: ['v*']
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    env:
      TO_NPM: ${{ secrets.NPM_TOKEN != '' }}
      TO_PYPI: ${{ secrets.PYPI_TOKEN != '' }}
      TO_MAVEN: ${{ secrets.MAVEN_TOKEN != '' && secrets.GPG_KEY != '' }}
      TO_REGISTRY: ${{ secrets.IMAGE_CREDENTIALS != '' && vars.IMAGE != '' }}
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/languages
      - run: make test test-system
      - name: Check that the tag is the version
        run: test "$(node build/bin/main.cjs --version)" = "blumfeld ${GITHUB_REF_NAME#v}"
      - run: make release
      - run: gh release create "$GITHUB_REF_NAME" --notes 'See CHANGELOG.md.' build/release/blumfeld-* build/release/SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
      - if: env.TO_NPM == 'true'
        run: |
          registry=$(npm config get registry)
          npm publish ./build/release/blumfeld-*.tgz "--${registry#https:}:_authToken=$NPM_TOKEN"
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
      - if: env.TO_PYPI == 'true'
        run: pipx run twine upload build/release/blumfeld-*.whl
        env:
          TWINE_PASSWORD: ${{ secrets.PYPI_TOKEN }}
      - if: env.TO_MAVEN == 'true'
        run: |
          gpg --batch --import <<< "$GPG_KEY"
          (cd build/release/maven && find . \( -name '*.jar' -o -name '*.pom' \) -exec gpg --batch --armor --detach-sign {} \; && zip -qr ../../maven.zip io)
          curl --fail --form bundle=@build/maven.zip --header "Authorization: Bearer $MAVEN_TOKEN" "$MAVEN_UPLOAD"
        env:
          GPG_KEY: ${{ secrets.GPG_KEY }}
          MAVEN_TOKEN: ${{ secrets.MAVEN_TOKEN }}
          MAVEN_UPLOAD: https://central.sonatype.com/api/v1/publisher/upload
      - if: env.TO_REGISTRY == 'true'
        run: skopeo copy --all --dest-creds "$CREDENTIALS" "oci-archive:build/release/blumfeld-${GITHUB_REF_NAME#v}-image.tar" "docker://$IMAGE:${GITHUB_REF_NAME#v}"
        env:
          CREDENTIALS: ${{ secrets.IMAGE_CREDENTIALS }}
          IMAGE: ${{ vars.IMAGE }}
