// Package incidents remembers what has happened to sessions, and explains it. Each member keeps its own observations in a Journal, and
// Explain joins those of all members into the story of one session.
//
//   - The package only observes. No decision of the server depends on it, and nothing is stored on disk.
//   - A Journal is limited in sessions and in bytes. Routine events displace only each other.
//   - A story states evidence, and only the conclusion that follows from it. It names the members whose evidence may be missing.
//   - Paths appear only in fields of their own, so that a caller can apply ACLs.
package incidents
