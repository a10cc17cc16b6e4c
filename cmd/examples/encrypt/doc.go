// Command encrypt is a server that stores the values at and below /secret encrypted with AES-256-GCM. Clients read and write plain values.
// Snapshots, transaction logs and backups contain only ciphertext.
package main
