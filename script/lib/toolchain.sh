# shellcheck shell=bash
# Chooses the compiler and the libraries. Source this file at the root of the checkout.

conda_folder=$PWD/build/conda

# script/bootstrap copies environment.yml into the folder when the environment is complete.
use_conda_if_installed() {
    if [ -f "$conda_folder/environment.yml" ]; then
        export PATH=$conda_folder/bin:$PATH CMAKE_PREFIX_PATH=$conda_folder CXX=$conda_folder/bin/g++
    fi
}
use_conda_if_installed

# CMake cannot change the compiler of a build folder. So a folder whose conda compiler is gone starts over.
if [ ! -f "$conda_folder/environment.yml" ]; then
    { grep -ls '^CMAKE_CXX_COMPILER:.*/build/conda/' build/*/CMakeCache.txt || true; } |
        while IFS= read -r cache; do rm -f "$cache" "${cache%/*}/build.ninja"; done
fi
