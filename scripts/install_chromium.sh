#!/usr/bin/env bash
# Chromium for the tests of the page.
command -v chromium chromium-browser google-chrome >/dev/null || bash "$(dirname "$0")/install_packages.sh" chromium
