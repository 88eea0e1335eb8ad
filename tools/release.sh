#!/bin/sh
# Builds the release archives and their checksums in dist/. Each holds soak, the manual, the licences, and the static Linux brokers that containers need:
# soak on macOS cannot run in a container itself, and an engine may have another architecture than the machine that steers it.
set -eu
cd "$(dirname "$0")/.."
version=$(sed -n 's/^const Version = "\(.*\)"$/\1/p' internal/version/version.go)
rm -rf dist
work=dist/work
mkdir -p "$work"

build() { # OS ARCH PACKAGE TO
  CGO_ENABLED=0 GOOS=$1 GOARCH=$2 go build -trimpath -ldflags='-s -w' -o "$4" "$3"
}

# licences FILE: of Go and of every module that is linked into a program, since each asks to be named where a binary is handed out.
licences() {
  { echo "Go"; cat "$(go env GOROOT)/LICENSE"; } >"$1"
  for os in linux darwin; do
    GOOS=$os go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}} {{.Dir}}{{end}}{{end}}' ./cmd/soak ./cmd/broker
  done | sort -u | while read -r path at dir; do
    found=
    for f in "$dir"/LICEN[SC]E* "$dir"/COPYING* "$dir"/NOTICE*; do
      [ -f "$f" ] || continue
      found=1
      printf '\n\n======== %s %s, %s\n\n' "$path" "$at" "${f##*/}"
      cat "$f"
    done
    [ -n "$found" ] || { echo "error: $path has no licence file" >&2; exit 1; }
  done >>"$1"
}

# manual DIR: the pages that the README links to, and that hints of errors name.
manual() {
  mkdir "$1/docs"
  cp README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md "$1/"
  cp -R docs/*.md docs/pictures docs/recipes "$1/docs/"
  # The examples that the pages run, without what somebody has built or run in their folders.
  find examples/app examples/app-database examples/workload -name results -prune -o -name '.*' -prune -o -type f \
    \( -name '*.go' -o -name '*.py' -o -name README.md -o -name 'go.*' \) -print | tar -cf - -T - | tar -C "$1" -xf -
}

licences "$work/THIRD-PARTY-LICENSES"
for arch in amd64 arm64; do
  build linux $arch ./cmd/broker "$work/soak-broker-linux-$arch"
done
for target in linux-amd64 linux-arm64 darwin-amd64 darwin-arm64; do
  name=soak-$version-$target
  mkdir "$work/$name"
  build "${target%-*}" "${target#*-}" ./cmd/soak "$work/$name/soak"
  cp "$work"/soak-broker-linux-* "$work/THIRD-PARTY-LICENSES" LICENSE "$work/$name/"
  manual "$work/$name"
  tar -C "$work" -czf "dist/$name.tar.gz" "$name"
done
rm -rf "$work"
cd dist
if command -v sha256sum >/dev/null; then sha256sum ./*.tar.gz; else shasum -a 256 ./*.tar.gz; fi | sed 's| \./| |' >SHA256SUMS
ls -l
