// Package client tests the Go client against running servers, and runs the listings of its manual page. The tests in server/client use fake
// servers.
package client
