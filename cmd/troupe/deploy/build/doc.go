// Command build creates all release artifacts, and needs only Go:
//
//	go run ./cmd/troupe/deploy/build [-out dist] [-platforms linux/amd64,linux/arm64,darwin/amd64,darwin/arm64]
//
// It writes a static binary for each platform and a SHA256SUMS file. For Linux it also writes a Debian package and a container image
// that docker load, podman load and skopeo accept. The output is reproducible: the same commit gives the same bytes.
package main
