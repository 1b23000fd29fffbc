# SPDX-FileCopyrightText: evernat.aws contributors
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
#
# The record of a release run, sourced by tests/run. A line that starts with # begins a run. Each other line has a suite, its result, the commit and the
# seconds, separated by tabs. Lines are only appended, and a suite's last one counts.

RECORD=${TESTS_RECORD:-lab/out/release-run.tsv}

start_record() {
  { mkdir -p "$(dirname "$RECORD")" && date -u '+# %F %T UTC' >>"$RECORD"; } || die "cannot write $RECORD. Set TESTS_RECORD to a writable file."
}

# record SUITE RESULT COMMIT SECONDS
record() { printf '%s\t%s\t%s\t%s\n' "$@" >>"$RECORD"; }

current_commit() { git describe --always --dirty --exclude='*'; }

# Print the result for a suite's exit code. A suite that the time limit cut short has not passed.
result_of() {
  case $1 in
    0) if [ -s "$TESTS_LEFT_OUT" ]; then echo unfinished; else echo passed; fi ;;
    *) echo FAILED ;;
  esac
}

last_line_of() { awk -F '\t' -v suite="$1" '/^#/ { line = "" } $1 == suite { line = $0 } END { print line }' "$RECORD"; }

has_passed() { [ "$(last_line_of "$1" | cut -f 2)" = passed ]; }

# show_record SUITE...
show_record() {
  local suite result commit seconds total=0
  for suite in "$@"; do
    IFS=$'\t' read -r _ result commit seconds < <(last_line_of "$suite")
    printf '%-10s %-14s %5d s  %s\n' "${result:-pending}" "${commit:--}" "${seconds:-0}" "$suite"
    total=$((total + ${seconds:-0}))
  done
  printf '%d minutes in total\n' $((total / 60))
}
