#!/bin/bash
# The steps of the release workflow. TAG is like v1.2.3, and the variable IMAGE is the image's name with its registry.
#   release.sh check TAG     the tag is the project's version, and the changelog has it
#   release.sh image TAG     builds and tries this machine's image, and saves it in build/packages
#   release.sh publish TAG   pushes the images there, and creates a GitHub release with the packages and their checksums
set -euo pipefail
cd "$(dirname "$0")/../.."

fail() { echo "release.sh: $*" >&2; exit 2; }

notes() { awk -v title="## $version" '/^## / { is_inside = $0 == title; next } is_inside' CHANGELOG.md; }

build_image() {
  local architecture name
  architecture=$(dpkg --print-architecture)
  name=$IMAGE:$version-$architecture
  docker build --file docker/Dockerfile --tag "$name" \
    --build-arg VERSION="$version" --build-arg REVISION="$(git rev-parse HEAD)" .
  docker run --rm --no-healthcheck "$name" demo
  mkdir -p build/packages
  docker save --output "build/packages/image-$architecture.tar" "$name"
}

write_checksums() (
  cd build/packages
  for file in *.deb; do  # GitHub would replace the ~ itself, and the checksums would name other files
    [[ $file != *"~"* ]] || mv -- "$file" "${file//\~/.}"
  done
  sha256sum -- *.deb *.tar.gz >SHA256SUMS
)

publish() {
  write_checksums
  for architecture in amd64 arm64; do docker load --input "build/packages/image-$architecture.tar"; done
  for architecture in amd64 arm64; do docker push "$IMAGE:$version-$architecture"; done
  docker buildx imagetools create --tag "$IMAGE:$version" "$IMAGE:$version"-{amd64,arm64}
  gh release create "v$version" --verify-tag --title "mirrorpid $version" --notes "$(notes)" \
    build/packages/{*.deb,*.tar.gz,SHA256SUMS}
}

[[ $# = 2 && $1 =~ ^(check|image|publish)$ ]] || fail "usage: release.sh check|image|publish TAG"
version=$(sed -n 's/^project(mirrorpid VERSION \([0-9.]*\) .*/\1/p' CMakeLists.txt)
[ "$2" = "v$version" ] || fail "the tag is $2, but CMakeLists.txt has version $version: correct one of them"
[ -n "$(notes)" ] || fail "CHANGELOG.md has no section '## $version': add it"
[[ ${IMAGE:-} =~ ^[a-z0-9-]+[.:][a-z0-9.:-]+/[a-z0-9._/-]+$ ]] ||
  fail "set the variable IMAGE to a registry and a name in lower case, such as registry.example/team/mirrorpid"

case $1 in
  image) build_image ;;
  publish) publish ;;
esac
