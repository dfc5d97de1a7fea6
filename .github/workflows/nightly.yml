name: Nightly

on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:

permissions: {contents: read}

jobs:
  parts:  # the simulations' first seed comes from the time, so each night has new ones
    strategy:
      fail-fast: false
      matrix:
        part: [default, rest, simulations, planted-bugs, sanitizers, threads, kafka-upgrades, kafka-guides, kafka-proxy,
               kafka-merge, kafka-mirror-faults, kafka-cutover, kafka-mirror, kafka-switch-kills, kafka-switch-clients,
               kafka-switch, installation, deployment, compilers, fuzz]
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.part }}
      # The summary fails if a test was skipped for lack of a tool or a privilege.
      command: >-
        ./test.sh --all ${{ matrix.part }} &&
        python3 scripts/summary.py --allowed-skips .ci/allowed-skips.txt build/test-logs/${{ matrix.part }}
      # Podman and the emulated guest create namespaces and devices, and Podman's store cannot lie on an overlay.
      container-options: --privileged --volume /var/lib/containers

  readme:  # as a new user: without a cache, and with only the toolchain installed first
    runs-on: ubuntu-24.04
    container: {image: "debian:trixie", options: --init --shm-size 2g}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@93cb6efe18208431cddfb8368fd83d5badbf9bfd  # v5.0.1
        with: {persist-credentials: false}
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476  # v3.0.0
        with: {init-shell: none, generate-run-shell: false}
      - run: scripts/install_toolchain.sh test
      - run: HOME=/root ./demo.sh
      - run: HOME=/root ./test.sh
      - if: failure()
        uses: actions/upload-artifact@330a01c490aca151604b8cf639adc76d48f6c5d4  # v5.0.0
        with: {name: test-logs-readme, path: build/test-logs, overwrite: true}
