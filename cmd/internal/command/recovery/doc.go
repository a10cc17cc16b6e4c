// Package recovery implements `troupe recover`, which recovers an ensemble that has permanently lost a majority of its servers.
package recovery
