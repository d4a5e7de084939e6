name: CI
on:
  push:
    branches: [main]
  pull_request:
jobs:
  checks:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with: {python-version: "3.15"}  # for mdflow_core alone
      - uses: actions/setup-python@v5
        with: {python-version-file: .python-version}
      - uses: actions/setup-node@v4
        with: {node-version-file: .node-version}
      - run: .ci/run
  oldest-versions:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with: {python-version-file: .python-version}
      - run: make oldest
  coverage:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with: {python-version-file: .python-version}
      - run: make coverage
  other-systems:
    strategy:
      fail-fast: false
      matrix: {os: [windows-latest, macos-latest]}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    defaults: {run: {shell: bash}}
    env: {OMP_NUM_THREADS: "1"}
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with: {python-version-file: .python-version}
      - run: python -m pip install --constraint constraints.txt --editable '.[test]'
      - run: python -m mdflow predict data/room.mp4 -o runs/flow --to 5
      - run: python -m mdflow shard data/room.mp4 -o runs/shards
      - run: python -m mdflow pretrain --network ladderflow --data runs/shards -o runs/first --steps 2 --size 64x64
      - run: python -m pytest -n 2 -m "not slow"
  core:
    strategy:
      fail-fast: false
      matrix: {os: [ubuntu-24.04-arm, macos-latest]}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - run: cmake -S core -B build && cmake --build build -j 3 && ctest --test-dir build --verbose
  core-wheels:
    strategy:
      fail-fast: false
      matrix: {os: [ubuntu-latest, ubuntu-24.04-arm, windows-latest, macos-latest]}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-python@v5
        with: {python-version-file: .python-version}
      - run: python -m pip install cibuildwheel
      - run: python -m cibuildwheel core --output-dir wheels
      - uses: actions/upload-artifact@v4
        with: {name: "wheels-${{ matrix.os }}", path: wheels}
