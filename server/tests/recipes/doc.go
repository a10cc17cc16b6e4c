// Package recipes tests the recipes against running servers, and runs the listings of their manual pages. These tests cannot be in
// server/client/recipes: "go mod tidy" in a user's module downloads the dependencies of that package's tests, which would include the
// server's.
package recipes
