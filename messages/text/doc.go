// Package text formats and parses text for people: sizes, plurals, server names, shell words, and text that is safe to print.
// It imports no other package of Troupe.
package text
