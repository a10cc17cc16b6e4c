//go:build full

package slowtest

const full = true
