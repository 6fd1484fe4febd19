#!/usr/bin/env bash
# What jobs and other events cost, beside another built checkout: `test/bench/events.sh DIR`.
# Build first. It keeps two cores busy for an hour or more.
set -euo pipefail
other=$(realpath "$1")
cd "$(dirname "$0")/../.."

headline() { node test/bench/bench.mjs headline "$@"; }
kubernetes() { node test/kubernetes/run.mjs bench/main.ts --baseline "$other/dist/cli/main.js" "$@"; }

headline --nodes 5000 --seed 1,2 --against "$other" --together
headline --nodes 2000 --seed 1,2,3,4,5,6 --against "$other" --together
first=$(mktemp)
headline --nodes 500,5000 --seed 3,4 >"$first" &
second=$(headline --nodes 500,5000 --seed 5,6)
wait $!
cat "$first" - <<<"$second"
rm "$first"
headline --nodes 500 --seed 1,2
kubernetes --stream --runs 2
kubernetes --only ganger --case "50 gangs of 10" --runs 5
kubernetes --only ganger --case 150 --runs 3
