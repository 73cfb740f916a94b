# Builds for aarch64, to check that runs have the same digests there. On aarch64, char is unsigned,
# and by default compilers round a*b+c only once. Debian's cross compiler is too old, so this uses
# clang with the libstdc++ that `.ci/run aarch64` installs. qemu-user runs the programs.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
file(GLOB gcc_folder ${CMAKE_CURRENT_LIST_DIR}/../build/tools/aarch64/lib/gcc/*/*)
set(CMAKE_CXX_COMPILER clang++-22 --target=aarch64-linux-gnu --gcc-install-dir=${gcc_folder})
set(CMAKE_EXE_LINKER_FLAGS_INIT "-static-libstdc++ -static-libgcc")
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64-static)
