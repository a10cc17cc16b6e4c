// Package page presents the results of runs, comparisons, scalability curves and outages: as one HTML [Page] that needs no other file and
// no network, and as a PNG with its charts. Each kind of measurement has its own file, and saved.go interprets older results.
//
// The charts, [Lines] and [Bars], know nothing about measurements. They are arranged once and drawn on an SVG or a PNG [Canvas]. No two
// texts overlap: labels that would are omitted, and legends wrap.
package page
