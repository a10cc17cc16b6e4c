// Package limited reads files that a user names into memory. The name may be a mistake, such as a backup or a device in place of a
// password file, so every read has a size limit.
package limited
