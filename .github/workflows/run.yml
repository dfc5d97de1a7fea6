name: Run tests in Debian

on:
  workflow_call:
    inputs:
      command: {type: string, required: true}

permissions: {contents: read}

jobs:
  run:
    runs-on: ubuntu-24.04
    container: {image: "debian:bookworm", options: --init --shm-size 2g}
    timeout-minutes: 120
    env:
      LANG: C.UTF-8
      COMMAND: ${{ inputs.command }}
    steps:
      - name: Install git, without which the checkout is no repository
        run: |
          apt-get update -q
          apt-get install -qy --no-install-recommends ca-certificates git
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with: {persist-credentials: false, fetch-depth: 0}
      - run: HOME=/root sh -c "$COMMAND"  # Java and the scripts must agree on the home directory
      - if: failure()
        uses: actions/upload-artifact@v5
        with: {name: test-logs, path: build/test-logs, overwrite: true}
