# What the pages of the manual leave to their reader, or describe as having happened. run.py sources this file.

hosts=(n1 n2 n3)

# scene PAGE ANCHOR runs before the commands of that section.
scene() {
  case "$1#$2" in
    apply#an-example | dead-letters#try-it | order-by-key#try-it)
      nats-rs serve -js -sd data --log server.log &
      nats-rs wait server
      ;;
    disks#messages-that-were-set-aside) set_message_aside ;;
    roles#jwts-and-callouts)
      nats-rs auth operator add acme
      nats-rs auth account add SHOP
      ;;
    quick-start#watch-the-server) healthy --user admin --password secret ;;
    production#prepare-the-hosts) create_hosts ;;
    production#next-steps) healthy --context admin ;;
    backups#make-backups)
      nats-rs --context app stream add LOGS --subjects 'logs.>' --replicas 3
      nats-rs --context shop stream add CARTS --replicas 3
      ;;
    runbooks#runbooks) stop_server n3 ;;
    runbooks#clients-are-refused-or-cut-off)
      start_server n3
      nats-rs --context admin wait healthy --servers 3
      ;;
    runbooks#a-consumer-is-stuck) nats-rs --context app consumer pause ORDERS billing 1h --force ;;
    runbooks#a-bad-deployment)
      nats-rs --context app kv add SETTINGS --history 10 --replicas 3
      nats-rs --context app kv put SETTINGS checkout.limit 500
      nats-rs --context app kv put SETTINGS checkout.currency EUR
      BEFORE=$(date --utc +%FT%T.%NZ)
      nats-rs --context app kv put SETTINGS checkout.limit 0
      nats-rs --context app kv put SETTINGS checkout.beta on
      nats-rs --context app kv del SETTINGS checkout.currency --force
      ;;
    runbooks#a-stream-was-deleted | runbooks#from-a-backup) nats-rs --context app stream rm ORDERS --force ;;
    runbooks#a-wrong-purge) nats-rs --context app stream purge ORDERS --force ;;
    runbooks#no-leader)
      nats-rs --context admin wait healthy --servers 3
      stop_server n2
      stop_server n3
      until [[ $(nats-rs --context admin doctor -o json) == *'"rule": "meta_leader"'* ]]; do :; done
      ;;
    runbooks#restore-into-a-new-cluster)
      stop_server n1
      for host in "${hosts[@]}"; do
        ssh "$host" 'find /var/lib/nats -mindepth 1 -delete'
        start_server "$host"
      done
      ;;
  esac
}

# healthy [FLAGS] fails if doctor has a warning. Three rules depend on the load and the free space of the machine.
healthy() {
  nats-rs doctor --ignore slow_server --ignore cpu --ignore disk "$@"
}

# The quarantine of ORDERS gets a message that the stream lacks. tests/suites/durable/journal.rs has the crash that leads there.
set_message_aside() {
  nats-rs serve -js -sd STORE_DIR --log server.log &
  nats-rs wait server
  nats-rs stream add ORDERS --subjects 'orders.>'
  nats-rs pub --jetstream orders.new 'set aside'
  local copy=STORE_DIR/nats-rs/\$G/streams/ORDERS/quarantine/1-journal1
  install -D -m 600 STORE_DIR/jetstream/\$G/streams/ORDERS/msgs/1.blk "$copy.blk"
  printf '{"stream":"ORDERS","block":1,"bytes_from_journal":[[0,%d]]}\n' "$(wc -c < "$copy.blk")" > "$copy.json"
  nats-rs stream purge ORDERS --force
}

# Each host has its own address, /etc and /var/lib/nats, and the user and the program of the package.
create_hosts() {
  mkdir hosts
  chmod 755 . hosts
  ip link add switch type bridge
  ip address add 192.0.2.10/24 dev switch
  ip link set switch up
  { echo '127.0.0.1 localhost'; for n in 1 2 3; do echo "192.0.2.$n n$n.example.com"; done; } > hosts/names
  mount --bind hosts/names /etc/hosts
  # The user of the service may be unable to reach the build directory.
  program=$(realpath bin/nats-rs)
  rm bin/nats-rs
  touch bin/nats-rs
  mount --bind "$program" bin/nats-rs
  for n in 1 2 3; do
    local host=$PWD/hosts/n$n
    mkdir -p "$host"/{etc,lib/nats}
    mount -t tmpfs -o mode=755 none "$host/etc"
    mkdir "$host"/etc/{upper,work}
    cp hosts/names "$host/etc/upper/hosts"
    unshare --net --mount sleep infinity &
    echo $! > "$host/pid"
    until [ "$(cat /proc/$!/comm)" = sleep ]; do :; done
    ip link add "port$n" type veth peer name eth0 netns $!
    ip link set "port$n" master switch up
    ssh "n$n" "ip link set lo up && ip address add 192.0.2.$n/24 dev eth0 && ip link set eth0 up &&
      mount -t overlay -o lowerdir=/etc,upperdir=$host/etc/upper,workdir=$host/etc/work none /etc &&
      mount --bind $host/lib /var/lib &&
      { getent passwd nats || useradd --system --user-group --no-log-init nats; } && chown nats:nats /var/lib/nats"
  done
}

# ssh [USER@]HOST COMMAND...
ssh() {
  local host=${1#*@}
  host=${host%%.*}
  shift
  HOST=$host nsenter --target "$(cat "$HOME/hosts/$host/pid")" --net --mount bash -c "$*"
}

start_server() {
  ssh "$1" systemctl start nats-server
}

stop_server() {
  ssh "$1" systemctl stop nats-server
}

# systemctl start|stop|restart nats-server, on a host.
systemctl() {
  local files=$HOME/hosts/$HOST
  [ "$2" = nats-server ] || return
  if [ "$1" != start ] && [ -e "$files/server.pid" ]; then
    kill "$(cat "$files/server.pid")"
    tail --pid "$(cat "$files/server.pid")" --sleep-interval 0.02 --follow /dev/null
    rm "$files/server.pid"
  fi
  if [ "$1" != stop ]; then
    setpriv --reuid nats --regid nats --clear-groups nats-rs serve -c /etc/nats-server.conf 2>> "$HOME/$HOST.log" &
    echo $! > "$files/server.pid"
  fi
}
export -f systemctl
