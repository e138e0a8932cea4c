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

# Prints the --user with which a container creates files that belong to the caller. A rootless engine maps the caller to root.
container_user() {
  if "$engine" info | grep -E '^ *rootless(: true)?$' >/dev/null; then echo 0:0; else echo "$(id -u):$(id -g)"; fi
}

# prepare_toolchain OPTION... builds the toolchain image with $engine, and sets `toolchain` to the command prefix that runs a
# program in it. The container's build directory is build/container.
prepare_toolchain() {
  "$engine" build --target toolchain --tag predastore-toolchain .
  local image=predastore-toolchain
  if [ "$1" = --privileged ]; then
    # The tests outside the basic tier also need newer languages than Debian has.
    image=predastore-tests
    "$engine" build --file tests/Dockerfile --tag "$image" .
  fi
  mkdir -p build/container/home
  # git rejects a repository that belongs to another user unless it is marked as safe.
  toolchain=("$engine" run --rm --init --security-opt label=disable "$@"
    --env HOME=/src/build/home --env CCACHE_DIR=/src/build/ccache --env XDG_CACHE_HOME=/src/build/cache
    --volume "$PWD:/src" --volume "$PWD/build/container:/src/build" --volume /tmp --volume /var/tmp
    "$image" sh -c 'git config --global safe.directory /src && exec "$@"' sh)
}

# Succeeds if these arguments of run_jobs start no job outside the basic tier.
is_basic_run() {
  case " $* " in *" --list "* | *" --help "* | *" -h "*) return 0 ;; esac
  local pattern='^test( (basic|--stalls|--(seed|repeat)[= ][0-9]+))*$'
  [[ "$*" =~ $pattern ]]
}

# run_jobs SCRIPT [ARGUMENT...] runs the job runner of scripts/test or scripts/soak, and exits.
run_jobs() {
  engine=$(container_engine)
  if [ -n "$engine" ]; then
    if is_basic_run "$@"; then
      prepare_toolchain --user "$(container_user)"
    else
      echo "$1: using a privileged container, because these tests may create namespaces, mounts and loop devices" >&2
      prepare_toolchain --privileged
      # Later runs without privileges must be able to replace the files.
      trap '"${toolchain[@]}" chown -R "$(container_user)" build' EXIT
    fi
    "${toolchain[@]}" "scripts/$1" "${@:2}"
    exit
  fi
  { /usr/bin/python3 -c 'import ctypes, tomllib' && git --version; } >/dev/null 2>&1 || scripts/install_dependencies --basic
  PYTHONPATH=tools exec /usr/bin/python3 -B -u -m ci.pipeline "$@"
}
