// Package loglevelcmd implements `troupe log-level`.
package loglevelcmd
