// Package user implements `troupe user`. It hashes passwords locally, so a cleartext password never leaves the process.
package user
