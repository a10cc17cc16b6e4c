// Package loglevel is the feature that makes the logs of running members more verbose for a limited time. The level is kept only in
// memory, so a restart also ends it.
package loglevel
