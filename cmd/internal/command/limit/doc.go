// Package limit implements `troupe limit`. It uses only the admin routes, which need no session, so no limit can delay it.
package limit
