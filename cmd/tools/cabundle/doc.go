// Command cabundle writes Mozilla's CA certificates as ca-certificates.crt into the directory in its argument, for the container image.
//
// The certificates come from a module that go.mod pins, not from the build machine, so that the Dockerfile and the packager produce the
// same file everywhere. To update them, run go get golang.org/x/crypto/x509roots/fallback@latest.
package main
