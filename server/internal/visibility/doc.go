// Package visibility decides which node names a caller of the admin port may see.
//
// Routes that read nodes through a client session are checked by the pipeline. This package is for the routes that take paths from
// elsewhere: sessions, watches, metrics and logs. A path is visible if the caller could find it by listing children, starting at the root
// or at a subtree that it owns or shares. The member that serves the request applies the filter, so it also covers data from members that
// run 0.1.
package visibility
