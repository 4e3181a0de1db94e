name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yaml

  build:
    strategy:
      fail-fast: false
      matrix:
        # Debian 12 has an older glibc than the runners, so the Linux binaries run on more systems.
        include:
          - system: Linux x86-64
            runner: ubuntu-24.04
            container: rust:1.100-bookworm
            packages: true
          - system: Linux ARM
            runner: ubuntu-24.04-arm
            container: rust:1.100-bookworm
          - system: macOS
            runner: macos-15
          - system: Windows
            runner: windows-2025
    name: build (${{ matrix.system }})
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container || '' }}
    timeout-minutes: 90
    defaults:
      run:
        shell: bash
    env:
      RUSTUP_TOOLCHAIN: "1.100"
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - if: matrix.packages
        uses: actions/setup-node@v6
        with:
          node-version: "26"
      - if: runner.os != 'Linux'
        uses: actions/setup-python@v6
        with:
          python-version: "3.11"
      - if: runner.os == 'Linux'
        name: Trust the checkout, which belongs to the runner's user, and install Python
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          tests/tools/debian python3-venv python-is-python3
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --no-self-update
      - name: Build the release
        run: |
          mkdir -p target
          printf '\n## %s\n' '${{ matrix.system }}' >target/notes.md
          python deploy/release --tag "$GITHUB_REF_NAME" target/dist \
            ${{ !matrix.packages && '--archive-only' || '' }} >>target/notes.md
      - run: python tests/system/release target/dist
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: |
            target/dist
            target/notes.md
          if-no-files-found: error

  # Only this job can write to the repository, and it runs no code from the project or its dependencies.
  draft:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: builds
      - name: Join the builds
        run: |
          mkdir dist
          mv builds/*/dist/razz* dist
          cat builds/*/notes.md >notes.md
          # Every build has the page. The last command fails unless all of them made the same bytes.
          mv builds/ubuntu-24.04/dist/check-a-hand.html dist
          sort -u builds/*/dist/SHA256SUMS | sort -k 2 >dist/SHA256SUMS
          cd dist && sha256sum --strict -c SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --notes-file notes.md
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
