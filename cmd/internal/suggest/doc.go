// Package suggest finds the name that a user probably meant by a misspelled command, option or node name.
package suggest
