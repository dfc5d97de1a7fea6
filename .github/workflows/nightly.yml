name: Nightly seeds

on:
  schedule: [{cron: "17 2 * * *"}]
  workflow_dispatch:

permissions: {contents: read}

jobs:
  simulations:  # the first seed comes from the time, so each night has new ones
    uses: ./.github/workflows/run.yml
    with: {command: ./test.sh --all simulations}
