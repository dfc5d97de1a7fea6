name: Release

on:
  push: {tags: ["v*"]}
  workflow_dispatch:  # a rehearsal, which publishes nothing even if it is started on a tag

permissions: {contents: read}

env:
  IMAGE: ${{ vars.IMAGE }}

jobs:
  check:
    runs-on: ubuntu-26.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false}
      - run: scripts/package/release.sh check ${TAG:+"$TAG"}
        env:
          TAG: ${{ github.ref_type == 'tag' && github.ref_name || '' }}

  tests:
    needs: check
    uses: ./.github/workflows/run.yml
    with: {command: .ci/run}

  # The packages and the image use no cache, so that nothing from an earlier run gets into a release.
  packages:
    needs: check
    strategy:
      matrix:
        runner: [ubuntu-26.04, ubuntu-26.04-arm]
        debian: [bookworm, trixie]
    runs-on: ${{ matrix.runner }}
    container: debian:${{ matrix.debian }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false}
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39  # v3.2.1
        with: {init-shell: none, generate-run-shell: false}
      - run: scripts/install_toolchain.sh
      - run: scripts/package/build.sh
      - run: scripts/package/try.sh
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9  # v7.0.2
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
        runner: [ubuntu-26.04, ubuntu-26.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false}
      - run: scripts/package/release.sh image
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9  # v7.0.2
        with:
          name: release-image-${{ matrix.runner }}
          path: build/packages/image-*.tar
          if-no-files-found: error

  rehearse:
    if: github.event_name == 'workflow_dispatch'
    needs: [tests, packages, image]
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333  # v8.0.2
        with: {pattern: "release-*", path: build/packages, merge-multiple: true}
      - run: scripts/package/release.sh rehearse

  publish:
    if: github.event_name == 'push'
    needs: [tests, packages, image]
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    permissions: {contents: write, packages: write}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333  # v8.0.2
        with: {pattern: "release-*", path: build/packages, merge-multiple: true}
      - run: printenv TOKEN | docker login "${IMAGE%%/*}" --username "$LOGIN" --password-stdin
        env:
          LOGIN: ${{ vars.REGISTRY_USER || github.actor }}
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - run: scripts/package/release.sh publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
