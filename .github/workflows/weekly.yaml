name: Weekly

on:
  schedule:
    - cron: "23 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        # Each job builds the dealer, so the short stages share one.
        stages:
          - tests
          - clients
          - console compat release replay jobs
          - recovery
          - sweeps
          - browsers
          - proxies
          - disturbances
          - patroni
          - liveness
          - server
          - image
          - soak
          - chart
          - upgrades
          - installation
          - tracing
          - readme
          - platforms
    runs-on: ubuntu-24.04
    # The tests need Debian's packages, and root with the right to create namespaces.
    # --init reaps the servers that they kill. Browsers and Postgres need more than Docker's 64 MB of shared memory.
    container:
      image: rust:1.100-bookworm
      options: --privileged --init --shm-size 2g
    timeout-minutes: 240
    env:
      # The third-party test files in ../shared are not part of the repository.
      RAZZ_SHARED_OPTIONAL: "1"
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # `upgrades` and `chart` use earlier releases.
          fetch-depth: 0
      - name: Own the checkout and the home folder, as git and Firefox require
        run: chown -R root:root "$GITHUB_WORKSPACE" "$HOME"
      - uses: actions/setup-node@v6
        with:
          node-version: "26"
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: rustup component add clippy rustfmt
      - run: tests/tools/debian python3-venv iproute2 procps
      - name: Run the stages, and fail if one leaves out a check
        run: is_strict=true tests/run --long --stage ${{ matrix.stages }}

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Crates
        run: |
          cargo install --locked cargo-audit
          cargo audit
      # The libraries have no lock files, so these steps check the versions that a new installation gets.
      - name: The TypeScript library's dependencies
        if: ${{ !cancelled() }}
        working-directory: proto
        run: |
          npm install --package-lock --package-lock-only --no-audit
          npm audit --package-lock --omit dev
      - name: The Python library's dependencies
        if: ${{ !cancelled() }}
        run: pipx run pip-audit --strict ./proto
