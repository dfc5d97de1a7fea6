#!/bin/sh
# Runs a compile command after removing the precompiled header that it writes. Otherwise g++'s preprocessor reads the old
# one instead of the headers, so ccache overlooks their changes and can return an outdated result.
for argument; do
  case $argument in *.gch) rm -f "$argument" ;; esac
done
exec "$@"
