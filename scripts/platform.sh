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
