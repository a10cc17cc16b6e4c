// Package trace implements `troupe trace`, which prints, saves and reads the events of the admin route /trace.
package trace
