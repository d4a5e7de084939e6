#!/usr/bin/env bash
# The programs that open mdflow's files in the tests.
bash "$(dirname "$0")/install_packages.sh" ffmpeg openexr libij-java default-jdk-headless nginx-light
