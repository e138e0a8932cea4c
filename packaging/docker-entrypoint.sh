#!/bin/sh
# The entrypoint of the -minio image. Existing setups also call it by its path, /usr/bin/docker-entrypoint.sh.
case "${1:-}" in
  "" | server | -*) exec minio "$@" ;;
  admin | alias | anonymous | config | cors | encrypt | event | ilm | mb | mirror) exec mc "$@" ;;
  pipe | policy | quota | rb | ready | retention | tag | version) exec mc "$@" ;;
  *) exec "$@" ;;
esac
