package s3url

import (
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
	"unicode"
)

// Scheme starts every URL of a bucket.
const Scheme = "s3://"

var (
	// A scheme has at least two letters here, because one letter is a Windows drive. "s3:/" is what a path function makes of a URL.
	anyURL     = regexp.MustCompile(`^([A-Za-z][A-Za-z0-9+.-]+://|[sS]3:/)`)
	bucketName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
)

// Is reports whether a location is a URL of any scheme instead of a local path.
func Is(location string) bool { return anyURL.MatchString(location) }

// Check returns an error unless a location is a local path or a valid s3:// URL. The error does not repeat the location, which may
// contain a password.
func Check(location string) error {
	if !Is(location) {
		return nil
	}
	rest, ok := strings.CutPrefix(location, Scheme)
	if !ok {
		return fmt.Errorf("unsupported URL scheme %s: expected a local path or s3://BUCKET/PREFIX; for a store that is compatible with S3, "+
			"also set AWS_ENDPOINT_URL", anyURL.FindString(location))
	}
	bucket, key, _ := strings.Cut(rest, "/")
	switch {
	case strings.ContainsAny(bucket, "@:") || strings.Contains(rest, "?"):
		return errors.New("an s3:// URL has only a bucket and a path: set credentials, endpoint and region with AWS_* environment variables")
	case !bucketName.MatchString(bucket):
		return errors.New("invalid bucket name: expected s3://BUCKET/PREFIX, where BUCKET has only letters, digits, dots and hyphens")
	case key != "" && (key == "." || key == "./" || !fs.ValidPath(strings.TrimSuffix(key, "/"))), strings.ContainsFunc(key, unicode.IsControl):
		return errors.New(`invalid path in an s3:// URL: it must not contain control characters or the elements "", "." and ".."`)
	}
	return nil
}

// Split returns the bucket and the key of a URL, without a trailing slash. It accepts the form s3:/bucket/key too, which path.Join
// produces. ok is false for any other name.
func Split(name string) (bucket, key string, ok bool) {
	rest, ok := strings.CutPrefix(name, "s3:/")
	bucket, key, _ = strings.Cut(strings.TrimPrefix(rest, "/"), "/")
	return bucket, strings.TrimSuffix(key, "/"), ok
}
