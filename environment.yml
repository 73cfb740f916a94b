# A compiler and all libraries, for machines without root or without apt. script/bootstrap installs
# them into build/conda.
name: lockstep
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gxx>=16
  - binutils
  - cmake>=4.4
  - ninja
  - ccache
  - pkg-config  # that of the machine would lead CMake to its libraries
  # The program.
  - fmt
  - xxhash
  - libboost-devel
  - nlohmann_json
  - toml11
  - zlib
  - simdjson
  - cli11
  - pcre2
  # `lockstep live`. conda-forge has no client of ZooKeeper.
  - libcurl
  - libhiredis
  - libseccomp
  # `lockstep verify mongodb`. Version 2 has other names for its files.
  - libbson<2
  # The server and its client.
  - openssl>=3
  - libevent
  - prometheus-cpp
  # The tests.
  - catch2
  - rapidcheck
