// Package text formats and parses text for people: sizes, plurals, server names, shell words, text that is safe to print, and the
// encodings of handwritten files. It imports no other package of Troupe.
package text
