//go:build unix

package workload

import (
	"errors"
	"math"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
)

// ParseBytes parses a size such as 100, 200kB or 1.5 MiB. It rejects commas, because 100,200 may be meant as a list of sizes.
func ParseBytes(s string) (int, error) {
	v, err := text.ParseSize(s, math.Floor)
	if err != nil || v > math.MaxInt || strings.Contains(s, ",") {
		return 0, errors.New("must be a number of bytes, such as 100, 200kB or 1MiB")
	}
	return int(v), nil
}
