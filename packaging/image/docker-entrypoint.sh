#!/bin/sh
# Starts the server if the arguments are flags, and any other command as it is.
set -e

# The official images have their configuration in two places: nats:alpine in $usual, nats:latest in $other. A server that
# ignored a file in one of them would run without its authentication.
usual=/etc/nats/nats-server.conf
other=/nats-server.conf

is_replaced() {
  [ -e "$1" ] && ! cmp -s "$1" /usr/share/nats-rs/nats-server.conf
}

case "${1--}" in
  -*) set -- nats-server "$@" ;;
esac

case "$* " in
  "nats-server --config $usual ")
    if is_replaced "$other" && ! cmp -s "$usual" "$other"; then
      if is_replaced "$usual"; then
        echo "nats-server: both $usual and $other were replaced; choose one with the arguments -c FILE" >&2
        exit 1
      fi
      set -- nats-server --config "$other"
    fi
    ;;
  *" -c"[\ =]* | *" --c"[\ =]* | *" -config"[\ =]* | *" --config"[\ =]*) ;;
  "nats-server "*)
    # Flags replace the default arguments, as in the official images.
    for file in "$usual" "$other"; do
      ! is_replaced "$file" || echo "nats-server: warning: $file is not read; add the arguments -c $file" >&2
    done
    ;;
esac
exec "$@"
