// Package adminport locates the admin port of an ensemble member and sends requests to it. Any member will do, because each one answers
// for the whole ensemble.
package adminport
