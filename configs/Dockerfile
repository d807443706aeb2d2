# An image that replaces the official images nats:alpine and nats:latest. Build it from the root of the repository:
#
#   docker build -f packaging/Dockerfile -t nats-rs .
#   docker run --rm -p 4222:4222 -v nats:/data nats-rs -js -sd /data
#
# tests/suites/package/image.py assembles the last stage from this file. Whatever needs the network belongs in an earlier one.
# configs/Dockerfile is a copy of packaging/Dockerfile, for scripts that name that path.

FROM rust:1.100-slim-bookworm AS build
RUN apt-get update \
 && apt-get install --yes --no-install-recommends binutils gcc libc6-dev make \
 && rm -rf /var/lib/apt/lists/*
WORKDIR /build
# The build has no Git repository. These are the commit that INFO and /varz report, and the time of the packed files.
ARG GIT_COMMIT=
ARG SOURCE_DATE_EPOCH
ENV NATS_RS_GIT_COMMIT=$GIT_COMMIT
COPY . .
RUN packaging/build --output /packages \
 && mkdir /tarball \
 && tar -xzf /packages/nats-rs-*.tar.gz -C /tarball --strip-components=1

FROM build AS build-static
RUN packaging/build --static --output /packages

# docker build -f packaging/Dockerfile --target packages --output DIRECTORY .
FROM scratch AS packages
COPY --from=build-static /packages /

# Health checks that were written for nats:alpine use wget, nc, ps and pgrep. Debian's BusyBox lacks `wget -T`, `nc -z`
# and pgrep.
FROM debian:bookworm-slim AS base
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates netcat-openbsd procps tzdata wget \
 && rm -rf /var/lib/apt/lists/*

# As in the official images, there is no USER, so that the server can write to volumes that root owns. There is no
# HEALTHCHECK either: it would fail for every configuration without the monitoring port.
FROM base
LABEL org.opencontainers.image.title="nats-rs" org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /tarball/bin/nats-rs /usr/local/bin/nats-rs
COPY --from=build /tarball/share/doc/nats-rs/copyright /usr/share/doc/nats-rs/copyright
COPY packaging/image/docker-entrypoint.sh /usr/local/bin/docker-entrypoint.sh
COPY packaging/image/nc /usr/local/bin/nc
COPY packaging/image/nats-server.conf /usr/share/nats-rs/nats-server.conf
# Health checks run in /bin/sh. Alpine's knows `echo -e` and `&>`, as bash does, but dash does not.
# A new volume takes the mode of its mount point, so any user can write to one at /data.
RUN chmod 755 /usr/local/bin/docker-entrypoint.sh /usr/local/bin/nc /usr/share/nats-rs \
 && ln -sf bash /bin/sh \
 && chmod 644 /usr/share/nats-rs/nats-server.conf \
 && install -D -m 644 /usr/share/nats-rs/nats-server.conf /etc/nats/nats-server.conf \
 && install -m 644 /usr/share/nats-rs/nats-server.conf /nats-server.conf \
 && ln -s nats-rs /usr/local/bin/nats-server \
 && ln -s usr/local/bin/nats-rs /nats-server \
 && useradd --system --no-create-home nats \
 && install -d -o nats /var/lib/nats \
 && install -d -m 1777 /data
EXPOSE 4222 8222 6222
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["nats-server", "--config", "/etc/nats/nats-server.conf"]
