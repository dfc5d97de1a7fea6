#!/bin/bash
# Creates a .deb for this system's release and a self-contained tarball, in build/packages: scripts/package/build.sh
set -euo pipefail
cd "$(dirname "$0")/../.."

scripts/install.sh build package
CMAKE_BUILD_PARALLEL_LEVEL=$(scripts/jobs.sh)
export CMAKE_BUILD_PARALLEL_LEVEL
cmake --workflow --preset package
scripts/package/tarball.py build/package build/packages >/dev/null
ls build/packages/*.deb build/packages/*.tar.gz
