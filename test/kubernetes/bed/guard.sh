#!/bin/sh
# Ends the processes of a test bed and removes its folder as soon as our input ends, which it does
# however its owner ended. Each line of input names a process that began (`+ ID`) or ended (`- ID`).
# Usage: guard.sh FOLDER [FOLDER_THAT_KEEPS_THE_LOGS]
running=
while read -r change id; do
  case $change in
    +) running="$running $id " ;;
    -) running=$(printf '%s' "$running" | sed "s/ $id / /") ;;
  esac
done
for id in $running; do kill -KILL "$id" 2>/dev/null; done
for id in $running; do
  while kill -0 "$id" 2>/dev/null; do sleep 0.05; done
done
if [ -n "$2" ] && mkdir -p "$2"; then
  # A test file may start several beds.
  for log in "$1"/*.log; do cat "$log" >> "$2/${log##*/}"; done
fi
rm -rf "$1"
