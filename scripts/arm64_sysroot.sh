#!/bin/bash
# Unpacks the arm64 packages of the installed build and test libraries into build/arm64-sysroot, for the preset `arm64`.
# GCC 16's libraries come from conda-forge, so this needs micromamba.
# apt gets directories of its own, so this needs no root and adds no architecture to the system.
set -euo pipefail
cd "$(dirname "$0")/.."

sysroot=$PWD/build/arm64-sysroot
[ ! -d "$sysroot/gcc" ] || exit 0
command -v micromamba >/dev/null || { echo "arm64_sysroot.sh: needs micromamba on the PATH" >&2; exit 1; }
work=$sysroot.work
rm -rf "$sysroot" "$work"
mkdir -p "$work"/{lists/partial,cache/archives/partial,root/usr/lib}
: >"$work/status"

packages=(libstdc++6)
while read -r package; do
  if dpkg-query -W -f '${db:Status-Status}\n' "$package" 2>/dev/null | grep -qx installed; then packages+=("$package"); fi
done < <(sed '/^#/d' scripts/packages-{build,test}.txt | grep -oE '[^ ]+-dev|catch2$')

apt_get() {
  apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Debug::NoLocking=true \
    -o Dir::State::Lists="$work/lists" -o Dir::State::Status="$work/status" -o Dir::Cache="$work/cache" "$@"
}
apt_get update
apt_get install --download-only --no-install-recommends "${packages[@]}"

ln -s usr/lib "$work/root/lib"
for archive in "$work"/cache/archives/*.deb; do
  dpkg-deb --fsys-tarfile "$archive" | tar -x --keep-directory-symlink -C "$work/root"
done
# An absolute link would point to this system's library.
find "$work/root" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
  ln -sfnr "$work/root$(readlink "$link")" "$link"
done
micromamba create --yes --quiet --prefix "$work/root/gcc" --platform linux-aarch64 --no-deps --override-channels \
  --channel conda-forge {libgcc,libstdcxx}-devel_linux-aarch64=16
mv "$work/root" "$sysroot"
rm -rf "$work"
