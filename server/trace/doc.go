// Package trace defines the events and the filter of the admin route /trace, which `troupe trace` and the console read. A saved trace is a
// stream of the same events as msgpack maps, whose keys are the JSON names.
package trace
