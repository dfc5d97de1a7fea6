name: Nightly

on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:

permissions: {contents: read}

jobs:
  parts:  # the run's number is the seed, so a night without a new commit has a new one
    strategy:
      fail-fast: false
      matrix:
        part: [default, rest, simulations, planted-bugs, sanitizers, threads, kafka-upgrades, kafka-guides, kafka-proxy,
               kafka-admission, kafka-merge, kafka-mirror-faults, kafka-cutover, kafka-mirror, kafka-switch-kills,
               kafka-switch-clients, kafka-switch, installation, deployment, compilers, fuzz]
    uses: ./.github/workflows/run.yml
    with:
      name: ${{ matrix.part }}
      # The summary fails if a test was skipped for lack of a tool or a privilege.
      command: >-
        MIRRORPID_FULL=1 MIRRORPID_SEED=${{ github.run_number }} ./test.sh --all ${{ matrix.part }} &&
        python3 scripts/summary.py --allowed-skips .ci/allowed-skips.txt build/test-logs/${{ matrix.part }}
      # Podman and the emulated guest create namespaces and devices, and Podman's store cannot lie on an overlay.
      container-options: --privileged --volume /var/lib/containers

  readme:  # as a new user: without a cache, and with only the toolchain installed first
    runs-on: ubuntu-26.04
    container: {image: "debian:trixie", options: --init --shm-size 2g}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false}
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39  # v3.2.1
        with: {init-shell: none, generate-run-shell: false}
      - run: scripts/install_toolchain.sh test
      - run: HOME=/root ./demo.sh
      - run: HOME=/root ./test.sh
      - if: failure()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9  # v7.0.2
        with: {name: test-logs-readme, path: build/test-logs, overwrite: true}
