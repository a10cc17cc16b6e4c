package messages

import "fmt"

// UnsupportedRelease returns the error for a server whose release is too old to serve in one ensemble with this one. release is empty if
// it is unknown.
func UnsupportedRelease(id ServerID, release string) error {
	runs := "Troupe " + release
	if release == "" {
		runs = "an unsupported release of Troupe"
	}
	return fmt.Errorf("server %d runs %s, and this release serves only together with 0.7 or later: "+
		"upgrade all members to 0.7 first, or stop all of them and start them with this release", id, runs)
}
