package probes

import (
	"fmt"
	"slices"
	"strings"
)

// Check is one line of a probe's response.
type Check struct {
	Name string
	Err  error // nil if the check passed
}

// Failed reports whether any check failed.
func Failed(checks []Check) bool {
	return slices.ContainsFunc(checks, func(c Check) bool { return c.Err != nil })
}

// Text formats the checks like the Kubernetes API server: "[+]name ok", or "[-]name" and the reason.
func Text(probe string, checks []Check) string {
	var b strings.Builder
	for _, c := range checks {
		if c.Err != nil {
			fmt.Fprintf(&b, "[-]%s %v\n", c.Name, c.Err)
			continue
		}
		fmt.Fprintf(&b, "[+]%s ok\n", c.Name)
	}
	outcome := "passed"
	if Failed(checks) {
		outcome = "failed"
	}
	fmt.Fprintf(&b, "%s check %s\n", probe, outcome)
	return b.String()
}
