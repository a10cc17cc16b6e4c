// Package fips tests the product with GODEBUG=fips140=only, in which Go's SHA-1 and MD5 panic. A feature that needs one of them
// must return an error that names the mode, and all other features must work. The whole test binary runs in that mode.
//
// TestEveryUseOfAForbiddenAlgorithmIsKnown fails if another package of the binary starts to import such an algorithm.
package fips
