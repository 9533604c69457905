# Only provides a Debian 12, and calls the repository's scripts. CONTRIBUTING.md describes them.
name: ci

on: push

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    container:
      image: buildpack-deps:bookworm-scm
      # Tests of faults mount file systems and create network namespaces.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      # Debian 12 has no MinIO, and its Go is too old.
      - uses: actions/setup-go@v5
        with:
          go-version-file: tests/interop/go.mod
          cache: false
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run

  release:
    if: startsWith(github.ref, 'refs/tags/v')
    needs: test
    runs-on: ubuntu-24.04
    container: buildpack-deps:bookworm-scm
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - run: git config --system --add safe.directory "$GITHUB_WORKSPACE"
      # The image's libraries may lack security updates, which scripts/release refuses.
      - run: apt-get update && apt-get upgrade -y
      - run: scripts/release
      - uses: actions/upload-artifact@v4
        with:
          name: etcdpp-${{ github.ref_name }}
          path: build/publish
          if-no-files-found: error
