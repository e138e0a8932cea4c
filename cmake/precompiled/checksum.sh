# A compiler launcher for precompiled headers. Such a header contains the paths of its clone, so it is not cached. It writes:
#
#   HEADER.inputs   the checksum of each input file, with which scripts/compile detects an outdated header
#   HEADER.sum      one checksum without the paths. ccache uses it in place of the header, so that clones share their objects
set -e
previous=
for argument; do
  case $previous in
    -o) output=$argument ;;
    -MF) dependencies=$argument ;;
  esac
  previous=$argument
done
"$@"
sed -e '1s/^[^:]*://' -e 's/\\$//' -e "s/['\"]/\\\\&/g" "$dependencies" | xargs sha256sum >"$output.inputs"
cut -d' ' -f1 "$output.inputs" | sha256sum >"$output.sum"
