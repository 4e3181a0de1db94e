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
    runs-on: ubuntu-24.04
    # Debian 12 has an older glibc than the runner, so the binary runs on more systems.
    container: rust:1.95-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: "20"
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: tests/tools/debian python3-venv
      - run: mkdir -p target && deploy/release --tag "$GITHUB_REF_NAME" target/dist >target/notes.md
      - run: tests/system/release target/dist
      - uses: actions/upload-artifact@v7
        with:
          name: release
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
          name: release
      - run: gh release create "$GITHUB_REF_NAME" dist/* --draft --verify-tag --notes-file notes.md
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
