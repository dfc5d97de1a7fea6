name: Release

on:
  push: {tags: ["v*"]}

permissions: {contents: read}

env:
  IMAGE: ${{ vars.IMAGE }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: scripts/package/release.sh check "$GITHUB_REF_NAME"

  tests:
    needs: check
    uses: ./.github/workflows/run.yml
    with: {command: .ci/run}

  packages:
    needs: check
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        debian: [bookworm, trixie]
    runs-on: ${{ matrix.runner }}
    container: debian:${{ matrix.debian }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: scripts/package/build.sh
      - run: scripts/package/try.sh
      - uses: actions/upload-artifact@v5
        with:
          name: release-packages-${{ matrix.runner }}-${{ matrix.debian }}
          path: |
            build/packages/*.deb
            build/packages/*.tar.gz
          if-no-files-found: error

  image:
    needs: check
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: scripts/package/release.sh image "$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v5
        with:
          name: release-image-${{ matrix.runner }}
          path: build/packages/image-*.tar
          if-no-files-found: error

  publish:
    needs: [tests, packages, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: {contents: write, packages: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/download-artifact@v5
        with: {pattern: "release-*", path: build/packages, merge-multiple: true}
      - run: printenv TOKEN | docker login "${IMAGE%%/*}" --username "$LOGIN" --password-stdin
        env:
          LOGIN: ${{ vars.REGISTRY_USER || github.actor }}
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - run: scripts/package/release.sh publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
