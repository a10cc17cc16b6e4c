// Package s3url parses locations that may be a local path or an s3:// URL. It is separate from package persistence/bucket, so that programs
// that only read a configuration do not link the S3 client.
package s3url
