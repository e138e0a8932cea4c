# A compiler launcher that first deletes the precompiled header that the command will replace. Otherwise ccache treats the old
# header as an input, and finds neither the new header nor any object that uses it.
previous=
for argument; do
  case "$previous $argument" in "-o "*.gch) rm -f "$argument" ;; esac
  previous=$argument
done
exec "$@"
