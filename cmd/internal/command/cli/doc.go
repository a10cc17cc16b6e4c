// Package cli implements the flags, arguments and completion of `troupe cli`, and of `troupe who` and `troupe top`, which each run one
// of its commands. Package shell runs the commands.
package cli
