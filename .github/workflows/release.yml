name: Release

on:
  push: {tags: ["v*"]}
  workflow_dispatch:  # a rehearsal, which publishes nothing even if it is started on a tag

permissions: {contents: read}

env:
  IMAGE: ${{ vars.IMAGE }}

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@93cb6efe18208431cddfb8368fd83d5badbf9bfd  # v5.0.1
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
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        debian: [bookworm, trixie]
    runs-on: ${{ matrix.runner }}
    container: debian:${{ matrix.debian }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@93cb6efe18208431cddfb8368fd83d5badbf9bfd  # v5.0.1
        with: {persist-credentials: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476  # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      - run: scripts/install_toolchain.sh
      - run: scripts/package/build.sh
      - run: scripts/package/try.sh
      - uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4  # v5.0.0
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
      - uses: actions/checkout@93cb6efe18208431cddfb8368fd83d5badbf9bfd  # v5.0.1
        with: {persist-credentials: false}
      - run: scripts/package/release.sh image
      - uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4  # v5.0.0
        with:
          name: release-image-${{ matrix.runner }}
          path: build/packages/image-*.tar
          if-no-files-found: error

  rehearse:
    if: github.event_name == 'workflow_dispatch'
    needs: [tests, packages, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@93cb6efe18208431cddfb8368fd83d5badbf9bfd  # v5.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0  # v5.0.0
        with: {pattern: "release-*", path: build/packages, merge-multiple: true}
      - run: scripts/package/release.sh rehearse

  publish:
    if: github.event_name == 'push'
    needs: [tests, packages, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions: {contents: write, packages: write}
    steps:
      - uses: actions/checkout@93cb6efe18208431cddfb8368fd83d5badbf9bfd  # v5.0.1
        with: {persist-credentials: false}
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0  # v5.0.0
        with: {pattern: "release-*", path: build/packages, merge-multiple: true}
      - run: printenv TOKEN | docker login "${IMAGE%%/*}" --username "$LOGIN" --password-stdin
        env:
          LOGIN: ${{ vars.REGISTRY_USER || github.actor }}
          TOKEN: ${{ secrets.REGISTRY_TOKEN || github.token }}
      - run: scripts/package/release.sh publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
