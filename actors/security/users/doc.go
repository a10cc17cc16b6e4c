// Package users defines the users that an ensemble stores, and authenticates them.
//
// A Table holds all users with their roles and the DIGEST-MD5 secrets of their passwords. No cleartext password is kept. A secret is
// sufficient to log in, so an encoded table must be protected like a password file. A table is never modified after it has been shared.
package users
