//go:build !full

package slowtest

const full = false
