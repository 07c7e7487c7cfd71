# Pushes and signs the image and the chart, and drafts a GitHub release.
# All addresses derive from the repository that runs this.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
        with:
          cache: test
      - run: make test
      - if: failure() || cancelled()
        uses: ./.github/actions/upload-results
        with:
          name: test
  release:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write
      packages: write
    env:
      TAG: ${{ github.ref_name }}
      HOME_URL: ${{ github.server_url }}/${{ github.repository }}
      DOWNLOAD_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/${{ github.ref_name }}
      RUNBOOKS_URL: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/docs/runbooks
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: sigstore/cosign-installer@v4.1.4
        with:
          cosign-release: v3.0.4
      - name: Check the signing key before anything is pushed
        run: cosign public-key --key env://COSIGN_PRIVATE_KEY
        env:
          COSIGN_PRIVATE_KEY: ${{ secrets.COSIGN_PRIVATE_KEY }}
          COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
      - name: Name the image and the chart
        run: |
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}" >> "$GITHUB_ENV"
          echo "CHARTS=oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts" >> "$GITHUB_ENV"
      - run: make release
      - uses: docker/setup-qemu-action@v4
      - uses: docker/setup-buildx-action@v4
        id: buildx
      - uses: docker/login-action@v4
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - run: make image ARGS="--platform linux/amd64,linux/arm64 --sbom=true --push --metadata-file $RUNNER_TEMP/image.json"
        env:
          BUILDX_BUILDER: ${{ steps.buildx.outputs.name }}
      - run: make test-image ARGS="--pull always --platform linux/amd64"
      - run: make test-image ARGS="--pull always --platform linux/arm64"
      - run: make publish DIGEST="$(jq -r '."containerimage.digest"' "$RUNNER_TEMP/image.json")" COSIGN_KEY=env://COSIGN_PRIVATE_KEY
        env:
          COSIGN_PRIVATE_KEY: ${{ secrets.COSIGN_PRIVATE_KEY }}
          COSIGN_PASSWORD: ${{ secrets.COSIGN_PASSWORD }}
      - name: Draft the release
        run: gh release create "$TAG" dist/release/* --draft --verify-tag --notes "See $HOME_URL/blob/$TAG/CHANGELOG.md"
        env:
          GH_TOKEN: ${{ github.token }}
