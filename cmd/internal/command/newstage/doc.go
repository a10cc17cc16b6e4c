// Package newstage implements troupe new-stage, which writes the Go module of a custom build.
//
// The module gets the requirements and checksums of Troupe's own module, so it builds with the same versions and without go mod tidy. It
// also gets Troupe's godebug settings, because Go applies only those of the main module.
package newstage
