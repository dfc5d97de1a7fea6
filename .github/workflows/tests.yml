name: Tests

on:
  push: {branches: [main]}
  pull_request:

permissions: {contents: read}

concurrency:
  group: tests-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  tests:
    uses: ./.github/workflows/run.yml
    with: {command: .ci/run}
