# shellcheck shell=bash
# Sourced by the scripts that fall back to a container on systems other than Debian 12 and 13.

# Prints the container engine to use, or nothing if this system can build natively.
# PREDASTORE_ENGINE selects an engine, on Debian too.
container_engine() {
  if [ -n "${PREDASTORE_ENGINE:-}" ]; then
    echo "$PREDASTORE_ENGINE"
  elif grep -qsx ID=debian /etc/os-release && grep -qx 'VERSION_ID="1[23]"' /etc/os-release; then
    return 0
  elif ! command -v podman && ! command -v docker; then
    echo "${0##*/}: this system is not Debian 12 or 13, so the build needs a container. Install podman or docker." >&2
    return 1
  fi
}

# run_jobs SCRIPT [ARGUMENT...] replaces the shell with the job runner of scripts/test or scripts/soak.
run_jobs() {
  local engine
  engine=$(container_engine)
  if [ -n "$engine" ]; then
    echo "$1: using a privileged container, because the tests create namespaces, mounts and loop devices" >&2
    "$engine" build --target toolchain --tag predastore-toolchain .
    mkdir -p build/container
    # git rejects a repository that belongs to another user unless it is marked as safe.
    exec "$engine" run --rm --init --privileged --env CCACHE_DIR=/src/build/ccache --env XDG_CACHE_HOME=/src/build/cache \
      --volume "$PWD:/src" --volume "$PWD/build/container:/src/build" --volume /tmp --volume /var/tmp \
      predastore-toolchain sh -c 'git config --global safe.directory /src && exec "scripts/$0" "$@"' "$@"
  fi
  { /usr/bin/python3 -c 'import ctypes, tomllib' && git --version; } >/dev/null 2>&1 || scripts/install_dependencies
  PYTHONPATH=tools exec /usr/bin/python3 -B -u -m ci.pipeline "$@"
}
