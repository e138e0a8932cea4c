# Runs all tiers with new seeds. A failed part prints its seed and the command that repeats it.
name: Nightly

on:
  schedule:
    - cron: "23 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        part: [1/6, 2/6, 3/6, 4/6, 5/6, 6/6]
    uses: ./.github/workflows/test.yml
    with:
      soak_part: ${{ matrix.part }}
