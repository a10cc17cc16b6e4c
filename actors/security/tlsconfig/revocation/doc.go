// Package revocation checks whether certificates have been revoked, using local CRL files, CRL distribution points or OCSP responders.
//
// It takes certificate chains that are otherwise valid. A certificate whose status cannot be determined is rejected. Nothing is fetched
// for a certificate from an untrusted CA, and both the cache sizes and the wait times are bounded.
package revocation
