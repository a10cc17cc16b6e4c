// Package status reports the health of a whole ensemble from any of its members: ok, degraded or down, the reasons, and the command to
// run next.
//
// Each member runs a Collector, which returns its Facts to the other members. The queried member gathers the Facts of all members, and
// Assess builds a Report from them and from the list of members that did not respond. Assess is a pure function that reads no clock and
// does no I/O.
//
// Facts and Report are the JSON of GET /status, which external programs rely on. Fields may be added, but existing ones keep their name
// and meaning.
package status
