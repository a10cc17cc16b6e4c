// Package certwatch applies changed certificate files to a running server without waiting for a new connection. It closes the connections
// of revoked certificates, and reports a member whose own truststore rejects its certificate.
//
// Only a revocation closes a connection. A certificate that has expired or whose CA was removed keeps its open connections, so that such
// a mistake can be corrected before it causes an outage.
package certwatch
