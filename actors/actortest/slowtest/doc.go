// Package slowtest keeps Troupe's slow tests out of a plain go test ./... They run with the build tag "full", which CI sets, and whenever
// the flag -run selects them.
package slowtest
