// Package encryption encrypts backups and archived log segments in the format of age (https://age-encryption.org). An encrypted file has
// the name of the plain file followed by Suffix, and the tool age decrypts it to that plain file.
//
// Invariants:
//
//   - A file that no key decrypts causes an error that names the file and matches ErrKey. It never looks absent or damaged.
//   - A file that fails authentication causes a *disk.DamageError. A failed read is reported as it is.
//   - The file system of Keys.FS never removes a log segment that no key decrypts.
package encryption
