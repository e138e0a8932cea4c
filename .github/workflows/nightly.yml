# Runs what CI omits, with new seeds. A failed part prints its seed and the command that repeats it.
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
        part: [1/3, 2/3, 3/3]
    uses: ./.github/workflows/test.yml
    with:
      soak_part: ${{ matrix.part }}

  platforms:
    uses: ./.github/workflows/test.yml
    with:
      platforms: true
