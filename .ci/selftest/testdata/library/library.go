// Package library is a dependency of the program, and not of its test.
package library
