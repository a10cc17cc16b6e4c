// Package browser tests the console in Chromium, which Debian has as a package. Without a browser the tests fail.
//
// The tests have a build tag, because compiling the browser's driver and running them would add more than a minute to go test ./...:
//
//	go test -tags browser ./server/tests/browser
package browser
