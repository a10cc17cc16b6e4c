// Package provision implements `troupe init` and `troupe cert`, which write the configuration, certificates and secrets of a secure
// ensemble. Neither command contacts a host. Directory reads those files for `troupe apply`.
//
// Invariants:
//
//   - The member CA signs only the certificates of members, and only that CA is trusted between members. A client's certificate can
//     therefore neither follow the leader nor impersonate a server.
//   - The keys of the CAs and the admin's password are only in the directory admin, which no server needs.
//   - A secret has mode 0600 from the moment its file exists.
//   - A command creates all of its files or none. It replaces a file only to renew a certificate, to change a setting, to finish a
//     migration, to encrypt backups, or to update a truststore or a list of hosts or certificates. It keeps the user's edits of a zoo.cfg,
//     and a new host inherits them.
//   - The backup key is generated once. A host's copy is replaced only by a file that has all of its keys.
//   - A command that changes an existing ensemble locks the directory admin before it reads anything.
//   - Revocations and rotations change no zoo.cfg. Their CRLs and CAs are in the truststores, which running members reload.
//   - A CRL is dropped only for one of the same CA that has all of its entries.
package provision
