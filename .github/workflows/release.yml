# Publishes a release for a tag such as v1.2.3 or v1.2.3-rc.1. .ci/README.md lists the variables and the secret that it needs.
name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

concurrency:
  group: release-${{ github.ref }}

defaults:
  run:
    shell: bash # sets pipefail

env:
  REGISTRY: ${{ vars.REGISTRY }}

jobs:
  check:
    permissions:
      contents: read
    uses: ./.github/workflows/ci.yml
    with:
      required-steps: compat examples vuln

  # Users compile the client and their custom builds with their own version of Go.
  newest-go:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: stable
          check-latest: true
          cache: false # the cache also holds test results
      - run: go test -tags full -timeout 30m ./...

  build:
    needs: [check, newest-go]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    permissions:
      contents: read
    steps:
      - name: Check the settings
        run: |
          [[ $REGISTRY == ?*/?* ]] || { echo "::error::set the repository variable REGISTRY to HOST/NAMESPACE"; exit 1; }
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          check-latest: true # the binaries contain the standard library, so they need its security fixes
          cache: false # a release must not depend on files that other workflows can write
      - uses: azure/setup-helm@v5
      - name: Build the binaries, packages and images
        run: go run ./cmd/troupe/deploy/build -version "$GITHUB_REF_NAME"
      - name: Package the chart
        run: |
          version=${GITHUB_REF_NAME#v} chart=cmd/troupe/deploy/chart
          # The published chart installs the published image by default.
          sed -i "/^image:/,/^$/{s|^  registry:.*|  registry: ${REGISTRY%%/*}|;s|^  repository:.*|  repository: ${REGISTRY#*/}/troupe|}" \
            "$chart/values.yaml"
          cp LICENSE "$chart"
          helm package "$chart" --version "$version" --app-version "$version" --destination dist
          cd dist
          helm template "troupe-$version.tgz" | grep -F "$REGISTRY/troupe:$version"
          sha256sum "troupe-$version.tgz" >>SHA256SUMS
      - uses: actions/upload-artifact@v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  registry:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
      - uses: azure/setup-helm@v5
      - name: Push the image and the chart
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          : "${REGISTRY_USER:?set this repository variable}" "${REGISTRY_PASSWORD:?set this repository secret}"
          version=${GITHUB_REF_NAME#v} host=${REGISTRY%%/*}
          sha256sum -c SHA256SUMS
          skopeo login --username "$REGISTRY_USER" --password-stdin "$host" <<<"$REGISTRY_PASSWORD"
          helm registry login --username "$REGISTRY_USER" --password-stdin "$host" <<<"$REGISTRY_PASSWORD"
          skopeo copy --all --preserve-digests "oci-archive:troupe-$version-image.tar" "docker://$REGISTRY/troupe:$version"
          helm push "troupe-$version.tgz" "oci://$REGISTRY/charts"

  # This job is last, so that a release is announced only when its image can be pulled.
  release:
    needs: registry
    runs-on: ubuntu-latest
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: dist
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          options=(--verify-tag --title "Troupe ${GITHUB_REF_NAME#v}")
          [[ $GITHUB_REF_NAME != *-* ]] || options+=(--prerelease)
          changelog=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" "${options[@]}" --notes "The [changelog]($changelog) lists the changes." ./*
