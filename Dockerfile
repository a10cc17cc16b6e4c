# This image contains the troupe binary, CA certificates and licenses. It has no shell or package manager, and runs as a non-root user.
#
#   docker build -t troupe .
#   docker run --rm -p 127.0.0.1:2181:2181 -v troupe-data:/data troupe
#
# It accepts the volumes, environment variables and start commands of ZooKeeper's official image, Bitnami's and Confluent's. Any zoo.cfg
# key can also be set in a variable TROUPE_<KEY>; for example, tickTime becomes TROUPE_TICK_TIME. `troupe help containers` has the details.

FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -buildvcs=false -pgo=cmd/troupe/release.pgo \
    -ldflags="-s -w" -o /out/usr/local/bin/troupe ./cmd/troupe
RUN go run ./cmd/tools/cabundle /out/etc/ssl/certs
RUN install -D -m 644 -t /out/usr/share/licenses/troupe LICENSE cmd/internal/command/THIRD-PARTY-NOTICES
# A new volume inherits the owner and permissions of the directory that it is mounted on. The directories are writable by all users, so
# that the image works with any --user. Those after /data are the data directories of ZooKeeper's images.
RUN install -d -o 65532 -g 65532 -m 1777 /out/data /out/datalog /out/bitnami/zookeeper /out/bitnami/zookeeper/data \
    /out/var/lib/zookeeper /out/var/lib/zookeeper/data /out/var/lib/zookeeper/log
RUN install -d -o 0 -g 0 -m 1777 /out/tmp

FROM scratch
COPY --from=build /out/ /
USER 65532:65532

# TROUPE_DEFAULTS applies to keys that no file, variable or flag sets. Without a configuration, the server would listen only on loopback,
# which is unreachable from outside the container. The client and admin ports therefore listen on all interfaces, and the container's
# network and published ports control access to them.
ENV PATH=/usr/local/bin \
    TROUPE_DEFAULTS="dataDir=/data clientPortAddress=0.0.0.0 admin.serverAddress=0.0.0.0"

VOLUME /data
# The official image keeps its transaction log in this volume. Compose passes an anonymous volume on to a new container only if the new
# image declares it too.
VOLUME /datalog
EXPOSE 2181 8080
STOPSIGNAL SIGTERM
ENTRYPOINT ["troupe"]
CMD ["serve"]
