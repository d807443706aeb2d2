# A JetStream cluster of three servers. docs/topics/install.md has the commands.
# Clients and routes need no credentials, so the ports are published only on this host.

x-server: &server
  image: nats-rs
  user: "1000:1000"
  read_only: true
  mem_limit: 512m
  restart: unless-stopped
  # With slow disks, a server takes up to a minute to hand its streams over.
  stop_grace_period: 90s
  healthcheck:
    test: [CMD, nats-rs, health]
    interval: 10s
    # A server with a large store takes long to start. The first success ends this period.
    start_period: 24h

services:
  n1:
    <<: *server
    command: -c /etc/nats/nats-server.conf --name n1
    ports: ["127.0.0.1:4222:4222"]
    volumes: ["n1:/data", "./nats-server.conf:/etc/nats/nats-server.conf:ro"]
  n2:
    <<: *server
    command: -c /etc/nats/nats-server.conf --name n2
    ports: ["127.0.0.1:4223:4222"]
    volumes: ["n2:/data", "./nats-server.conf:/etc/nats/nats-server.conf:ro"]
  n3:
    <<: *server
    command: -c /etc/nats/nats-server.conf --name n3
    ports: ["127.0.0.1:4224:4222"]
    volumes: ["n3:/data", "./nats-server.conf:/etc/nats/nats-server.conf:ro"]

volumes:
  n1:
  n2:
  n3:
