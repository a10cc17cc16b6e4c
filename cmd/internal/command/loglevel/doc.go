// Package loglevel implements `troupe log-level`.
package loglevel
