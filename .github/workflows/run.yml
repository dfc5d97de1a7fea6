name: Run tests in Debian

on:
  workflow_call:
    inputs:
      command: {type: string, required: true}
      name: {type: string, default: ci}  # tells the caches and logs of one workflow's jobs apart
      container-options: {type: string, default: ""}

permissions: {contents: read}

jobs:
  run:
    runs-on: ubuntu-26.04
    container:
      image: debian:bookworm
      options: --init --shm-size 2g ${{ inputs.container-options }}
    timeout-minutes: 240
    env:
      LANG: C.UTF-8
      COMMAND: ${{ inputs.command }}
      CCACHE_DIR: /root/.cache/ccache
      CCACHE_MAXSIZE: 2G
      # The compiler's output: ccache's files, clang-tidy's passes, librdkafka, and the last release, which tests build.
      COMPILED: |
        /root/.cache/ccache
        /root/.cache/mirrorpid/clang-tidy
        /root/.cache/mirrorpid/librdkafka
        /root/.cache/mirrorpid/released
    steps:
      # Without git, the checkout is no repository. zstd must be there before the cache is restored, because a cache
      # is found only with the compression that it was saved with.
      - name: Install git and zstd
        run: |
          apt-get update -q
          apt-get install -qy --no-install-recommends ca-certificates git zstd
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1  # v7.0.1
        with: {persist-credentials: false, fetch-depth: 0}

      - name: Install Go for the tests with franz-go
        uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5  # v7.1.0
        with: {go-version: "1.27", cache: false}
      # The chart's tests can install these programs themselves, but they skip if that fails. This step fails instead.
      - name: Install Helm, etcd and the API server for the chart's tests
        id: chart
        uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39  # v3.2.1
        with:
          environment-name: chart
          create-args: kubernetes-helm=4.2 etcd=3.4 kubernetes-server=1.34
          init-shell: none
          generate-run-shell: false
      - name: Put the chart's programs on the PATH
        run: |
          for program in helm etcd kube-apiserver; do
            test -x "$PREFIX/bin/$program"
            ln -s "$PREFIX/bin/$program" /usr/local/bin/
          done
        env:
          PREFIX: ${{ steps.chart.outputs.environment-path }}
      - run: scripts/install_toolchain.sh test

      # A saved cache cannot be changed, so each run restores the newest cache and saves it under a new key.
      - name: Restore the compiler's output
        id: compiled
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9  # v6.1.0
        with:
          path: ${{ env.COMPILED }}
          key: compiled-${{ inputs.name }}:${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: |
            compiled-${{ inputs.name }}:
            compiled-ci:
      - run: HOME=/root sh -c "$COMMAND"  # Java and the scripts must agree on the home directory
      - name: Save the compiler's output, also after a failed test
        if: ${{ !cancelled() && steps.compiled.outcome == 'success' }}
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9  # v6.1.0
        with:
          path: ${{ env.COMPILED }}
          key: ${{ steps.compiled.outputs.cache-primary-key }}
      - if: failure()
        uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9  # v7.0.2
        with: {name: "test-logs-${{ inputs.name }}", path: build/test-logs, overwrite: true}
