// Package buckettest provides an in-process S3 server for tests. It has one bucket, pages its listings after a few keys, checks
// Content-MD5, rejects the checksum headers that many compatible stores lack, and can fail or hang on selected requests.
package buckettest
