# Gates a pull request. Also builds the base branch, to tell new failures from old ones.
name: gate
on: [pull_request]
env:
  SCENARIOS: ""  # names or files; empty: the whole catalogue
  CCACHE_DIR: /tmp/ccache
jobs:
  gate:
    runs-on: ubuntu-latest
    container: buildpack-deps:trixie-scm  # Debian 13 with git
    steps:
      - uses: actions/checkout@v4
      - uses: actions/checkout@v4
        with:
          ref: ${{ github.base_ref }}
          path: base
      - uses: actions/cache@v4  # the two builds share this cache, so only changed files are compiled
        with:
          path: /tmp/ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: script/bootstrap && script/build dev lockstep
      - run: base/script/bootstrap && base/script/build dev lockstep
      - run: |
          # shellcheck disable=SC2086  # SCENARIOS is a list
          build/dev/lockstep gate $SCENARIOS --pr --baseline base/build/dev/lockstep \
            --junit gate.xml --out gate-results
      - run: LOCKSTEP_ALL_CASES=1 script/test small_worlds  # every placement of a few faults in the core
      - uses: actions/upload-artifact@v4
        if: failure()
        with:
          name: gate
          path: |
            gate.xml
            gate-results
