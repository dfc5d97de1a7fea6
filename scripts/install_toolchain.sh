#!/bin/bash
# Gives a bare Debian, such as a container, GCC 16, CMake 4.4 and Python 3.15 from conda-forge. It needs root and
# micromamba, and links the programs into /usr/local/bin. With `test`, it also adds Java 25, Maven 3.10 and Node.js 26:
#   scripts/install_toolchain.sh [test]
set -euo pipefail
cd "$(dirname "$0")/.."

fail() { echo "install_toolchain.sh: $1" >&2; exit 1; }

prefix=/opt/mirrorpid-toolchain
case $(uname -m) in
  x86_64) platform=linux-64 ;;
  *) platform=linux-$(uname -m) ;;
esac
packages=(cmake=4.4 "python=$(cat .python-version)")
programs=(cmake cpack ctest python3)
case $#,${1:-} in
  0,) ;;
  1,test) packages+=(openjdk=25 nodejs=26) programs+=(java javac keytool node npm) ;;
  *) fail "the only argument is 'test'" ;;
esac
[ "$(id -u)" = 0 ] || fail "needs root"
command -v micromamba >/dev/null || fail "needs micromamba on the PATH"

create() {  # FOLDER PACKAGE...
  micromamba create --yes --quiet --prefix "$prefix/$1" --override-channels --channel conda-forge "${@:2}"
}

scripts/install.sh build
create tools "${packages[@]}"
for program in "${programs[@]}"; do ln -sf "$prefix/tools/bin/$program" /usr/local/bin/; done

# conda-forge has only Maven 3.9, so this is Apache's own archive.
if [ $# = 1 ]; then
  maven=3.10.3
  /usr/lib/apt/apt-helper download-file \
    "https://repo.maven.apache.org/maven2/org/apache/maven/apache-maven/$maven/apache-maven-$maven-bin.tar.gz" \
    "$prefix/maven.tar.gz" SHA256:b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1
  tar -C "$prefix" -xf "$prefix/maven.tar.gz"
  rm "$prefix/maven.tar.gz"
  ln -sf "$prefix/apache-maven-$maven/bin/mvn" /usr/local/bin/
fi

# The compiler has a folder of its own, because it must find Debian's libraries and not those of the other programs.
create gcc "gxx_impl_$platform=16"
compiler=$prefix/gcc/bin/$(uname -m)-conda-linux-gnu
installed=$(dirname "$("$compiler-gcc" -print-libgcc-file-name)")
rm -f "$installed/specs"  # it makes every program load its libraries from that folder
multiarch=$(uname -m)-linux-gnu
# Programs load Debian's libgcc_s, so they must contain the functions that only the newer one has.
rm "$installed/libgcc_s.so"
echo "GROUP ( /lib/$multiarch/libgcc_s.so.1 -lgcc )" >"$installed/libgcc_s.so"
system="--sysroot=/ -B/usr/lib/$multiarch -idirafter /usr/include/$multiarch"

wrap() {  # NAME COMMAND
  printf '#!/bin/sh\nexec %s "$@"\n' "$2" >"/usr/local/bin/$1"
  chmod +x "/usr/local/bin/$1"
}
for name in cc gcc; do wrap $name "$compiler-gcc $system"; done
# Debian's libstdc++ is too old for the programs of this compiler.
for name in c++ g++; do wrap $name "$compiler-g++ $system -static-libstdc++"; done
