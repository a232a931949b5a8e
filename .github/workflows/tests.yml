# What the README says, on every system it names.
name: tests

on:
  push:
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "0 3 * * 1"

permissions:
  contents: read

jobs:
  tests:
    name: ${{ matrix.system }}, Python ${{ matrix.python }}
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-latest, macos-latest, windows-latest]
        python: ["3.15"]
        include:
          - { system: ubuntu-latest, python: "3.14" }  # the oldest that is supported
    defaults:
      run:
        shell: bash
    env:
      QT_QPA_PLATFORM: offscreen
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0  # some tests unpack earlier releases
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}

      - name: Install what Qt, the tests of the window and isolated grading need
        if: runner.os == 'Linux'
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y --no-install-recommends \
            libegl1 libgl1 libxkbcommon0 libdbus-1-3 libfontconfig1 libxcb-cursor0 \
            libxcb-icccm4 libxcb-keysyms1 libxcb-shape0 libxkbcommon-x11-0 xvfb xdotool bubblewrap

      - name: The first start installs what it needs and runs the example
        run: python exercise_runner.py --lecture 0 --algorithm PingPong --type async --devices 3

      - name: The quick tests
        run: python tests

      - name: A wheel, installed into a fresh environment
        run: |
          python -m pip wheel --no-deps --wheel-dir dist .
          python -m venv "$RUNNER_TEMP/fresh"
          bin="$RUNNER_TEMP/fresh/bin"
          if [ "$RUNNER_OS" = Windows ]; then bin="$RUNNER_TEMP/fresh/Scripts"; fi
          "$bin/python" -m pip install dist/*.whl
          echo "$bin" >> "$GITHUB_PATH"

      - name: A course of one's own, and a run in it
        working-directory: ${{ runner.temp }}
        run: |
          exercise-runner new course
          cd course
          exercise-runner --lecture 0 --algorithm PingPong --type async --devices 3

  weekly:
    name: Weekly, ${{ matrix.stages }}
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        stages: [slow very_slow, random]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-python@v7  # reads .python-version
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The check runs as root, and git trusts only the owner of a checkout.
      - run: sudo git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - run: sudo env "PATH=$PATH" bash .ci/run ${{ matrix.stages }}

  same-as-linux:
    name: The same recording and grades under Wine
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
      - uses: mamba-org/setup-micromamba@v3
      - name: Install Wine and a display
        run: |
          sudo apt-get update -qq
          sudo apt-get install -y --no-install-recommends wine wine64 wine64-preloader xvfb xauth fonts-dejavu-core
      - run: python3 .ci/wine.py install
      - run: xvfb-run --auto-servernum python3 .ci/windows.py
