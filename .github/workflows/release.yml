# SPDX-License-Identifier: Apache-2.0
# docs/internals/releasing.md has the settings. Each registry has a job of its own, so that a failed one can run again.
name: release
on:
  workflow_dispatch:
    inputs:
      version:
        description: The version, such as 0.8.0
        required: true
      publish:
        description: Push the tag and publish. Otherwise the run only builds, signs and checks
        type: boolean
        default: false
permissions:
  contents: read
concurrency:
  group: release
defaults:
  run:
    shell: bash
env:
  VERSION: ${{ inputs.version }}
  NPM_PACKAGE: ${{ vars.NPM_PACKAGE }}
  MAVEN_GROUP: ${{ vars.MAVEN_GROUP }}
  IMAGE: ${{ vars.IMAGE }}
  SIGNING_KEY_ID: ${{ vars.SIGNING_KEY_ID }}
  PROJECT_URL: ${{ github.server_url }}/${{ github.repository }}
jobs:
  all-tests:
    uses: ./.github/workflows/gate.yml
    with:
      options: --all
  # The build runs other people's plug-ins, so it gets no secret.
  build:
    needs: all-tests
    runs-on: ubuntu-latest
    timeout-minutes: 60
    outputs:
      commit: ${{ steps.release.outputs.commit }}
    steps:
      - uses: actions/checkout@v7
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: actions/setup-java@v6
        with: { distribution: temurin, java-version: 25 }
      # The runner's Maven may be too old.
      - run: echo "$(./mvnw -B -v | sed -n 's/^Maven home. //p')/bin" >> "$GITHUB_PATH"
      - id: release
        run: |
          git config user.name "$GITHUB_ACTOR"
          git config user.email "$GITHUB_ACTOR_ID+$GITHUB_ACTOR@users.noreply.github.com"
          bin/release "$VERSION" --no-image
          git bundle create target/release/commits.bundle "v$VERSION~1..HEAD" "v$VERSION"
          echo "commit=$(git rev-parse "v$VERSION^{commit}")" >> "$GITHUB_OUTPUT"
      - uses: actions/upload-artifact@v7
        with: { name: release, path: target/release }
  stage:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: release, path: target/release }
      - run: |
          gpg --batch --import <<< "$SIGNING_KEY"
          packaging/release/stage "target/release/$VERSION" target/public
        env:
          SIGNING_KEY: ${{ secrets.SIGNING_KEY }}
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
      - uses: actions/upload-artifact@v7
        with: { name: public, path: target/public }
  image:
    needs: build
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: { name: release, path: target/release }
      - run: |
          packaging/release/image build "$VERSION" "$COMMIT" "target/release/$VERSION/tailrace-$VERSION.tar.gz" target/image.tar.gz
          conf/container/check "tailrace:$VERSION"
        env:
          COMMIT: ${{ needs.build.outputs.commit }}
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.runner }}
          path: target/image.tar.gz
  # The push fails if the branch has moved, and then nothing is published.
  tag:
    if: inputs.publish
    needs: [stage, image]
    runs-on: ubuntu-latest
    timeout-minutes: 15
    environment: release
    permissions:
      contents: write
    steps:
      - name: Check that the npm package exists
        run: |
          npm view "$NPM_PACKAGE" name || {
            echo "::error::npm trusts a workflow only with an existing package. Create it as docs/internals/releasing.md says."
            exit 1
          }
      - uses: actions/checkout@v7
        with: { fetch-depth: 0 }
      - uses: actions/download-artifact@v8
        with: { name: release, path: target/release }
      - run: |
          git fetch target/release/commits.bundle HEAD:refs/released "refs/tags/v$VERSION:refs/tags/v$VERSION"
          git push --atomic origin "refs/released:$GITHUB_REF" "v$VERSION"
  publish:
    needs: tag
    strategy:
      fail-fast: false
      matrix:
        part: [downloads, npm, maven, image]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: release
    permissions:
      contents: write
      id-token: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with:
          pattern: '{public,image-*}'
          path: target
      - if: matrix.part == 'downloads'
        run: gh release create "v$VERSION" --verify-tag --title "Tailrace $VERSION" --notes "[Changelog]($PROJECT_URL/blob/v$VERSION/CHANGELOG.md)" target/public/downloads/*
        env:
          GH_TOKEN: ${{ github.token }}
      - if: matrix.part == 'npm'
        uses: actions/setup-node@v7
        with: { node-version: 26, check-latest: true, package-manager-cache: false }
      # npm trusts this workflow by its file name and environment, so there is no token. Staging needs npm 11.15.
      - if: matrix.part == 'npm'
        run: npm stage publish ./target/public/npm.tgz
      - if: matrix.part == 'maven'
        run: curl --silent --show-error --fail-with-body --oauth2-bearer "${MAVEN_TOKEN:?}" --form bundle=@target/public/maven.zip "${MAVEN_UPLOAD_URL:?}"
        env:
          MAVEN_TOKEN: ${{ secrets.MAVEN_TOKEN }}
          MAVEN_UPLOAD_URL: ${{ vars.MAVEN_UPLOAD_URL }}
      - if: matrix.part == 'image'
        run: |
          docker login --username "$IMAGE_USER" --password-stdin "${IMAGE%%/*}" <<< "$IMAGE_TOKEN"
          packaging/release/image push "$VERSION" target/image-*/image.tar.gz
        env:
          IMAGE_USER: ${{ vars.IMAGE_USER }}
          IMAGE_TOKEN: ${{ secrets.IMAGE_TOKEN }}
