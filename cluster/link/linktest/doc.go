// Package linktest runs several linked servers in memory on one goroutine, for testing code that uses links.
package linktest
