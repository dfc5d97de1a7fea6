#!/bin/bash
# The steps of the release workflow. TAG is like v1.2.3, and the variable IMAGE is the image's name with its registry.
#   release.sh check [TAG]   the changelog has the project's version, and the tag is that version
#   release.sh image         builds and tries this machine's image, and saves it in build/packages
#   release.sh publish TAG   pushes the images there, and creates a GitHub release with the packages and their checksums
#   release.sh rehearse      does the local steps of `publish`, and only prints the commands that would publish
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

# Runs a command that changes the registry or GitHub. A rehearsal prints the command instead.
publicly() {
  if [ "$action" = publish ]; then "$@"; else echo "A release would run: $*"; fi
}

publish() {
  write_checksums
  cat build/packages/SHA256SUMS
  for architecture in amd64 arm64; do docker load --input "build/packages/image-$architecture.tar"; done
  for architecture in amd64 arm64; do publicly docker push "$IMAGE:$version-$architecture"; done
  publicly docker buildx imagetools create --tag "$IMAGE:$version" "$IMAGE:$version"-{amd64,arm64}
  publicly gh release create "v$version" --verify-tag --title "mirrorpid $version" --notes "$(notes)" \
    build/packages/{*.deb,*.tar.gz,SHA256SUMS}
}

case $#,${1:-} in
  1,check | 2,check | 1,image | 2,publish | 1,rehearse) action=$1 ;;
  *) fail "usage: release.sh check [TAG] | image | publish TAG | rehearse" ;;
esac
version=$(sed -n 's/^project(mirrorpid VERSION \([0-9.]*\) .*/\1/p' CMakeLists.txt)
[[ $# = 1 || $2 = "v$version" ]] || fail "the tag is $2, but CMakeLists.txt has version $version: correct one of them"
[ -n "$(notes)" ] || fail "CHANGELOG.md has no section '## $version': add it"
[[ ${IMAGE:-} =~ ^[a-z0-9-]+[.:][a-z0-9.:-]+/[a-z0-9._/-]+$ ]] ||
  fail "set the variable IMAGE to a registry and a name in lower case, such as registry.example/team/mirrorpid"

case $action in
  image) build_image ;;
  publish | rehearse) publish ;;
esac
