// Package status implements `troupe status`, which reports the health of a whole ensemble through any of its members.
package status
