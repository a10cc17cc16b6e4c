// Package bucket stores backups and archived logs in S3 or in a compatible object store. Mount presents a bucket as a disk.FS, so the
// code that reads a backup directory also reads a bucket. The endpoint, the region and the credentials come from the standard AWS_*
// environment variables and the AWS credential chain.
//
// Invariants:
//
//   - An object gets its name only when it is complete. A failed multipart upload is aborted, if necessary after the store has returned.
//   - Memory is bounded by one part for each upload and one block for each open object. Nothing is written to the local disk.
//   - Every request ends when its context is canceled or when it makes no progress for stallTimeout.
//   - After a request has failed, every further request of the same FS fails immediately, and Failure returns the cause. A caller that
//     skips unreadable files therefore cannot delete anything on the basis of a partial view, and waits for a hung store only once.
//   - An error has the store's own code and message, and never a credential.
package bucket
