//go:build never

package library

func init() { panic("broken") }
