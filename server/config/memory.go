package config

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages/text"
)

// minMemoryLimit is the lowest limit in bytes. A lower number is most likely a percentage or a size whose unit is missing.
const minMemoryLimit = 1 << 20

// TreeMemoryBytes returns the limit that TreeMemory specifies for a process that may use the given bytes of memory. It returns 0 if there
// is no limit, or if the value is invalid, which loading a configuration reports.
func (l *Limits) TreeMemoryBytes(available int64) int64 {
	bytes, _ := parseMemoryLimit(l.TreeMemory, available)
	return bytes
}

// ClientMemoryBytes is like TreeMemoryBytes for ClientMemory.
func (l *Limits) ClientMemoryBytes(available int64) int64 {
	bytes, _ := parseMemoryLimit(l.ClientMemory, available)
	return bytes
}

func parseMemoryLimit(s string, available int64) (int64, error) {
	if s == "0" || strings.EqualFold(s, "off") {
		return 0, nil
	}
	if number, ok := strings.CutSuffix(s, "%"); ok {
		if percent, err := strconv.ParseFloat(strings.TrimSpace(number), 64); err == nil && percent > 0 && percent <= 100 {
			return int64(float64(available) * percent / 100), nil
		}
	} else if bytes, err := text.ParseSize(s, math.Floor); err == nil && bytes >= minMemoryLimit {
		return bytes, nil
	}
	return 0, errors.New("invalid limit; allowed: a size of at least 1MiB such as 8GiB, a percentage up to 100% such as 40%, or off")
}

func (l *loader) validateMemoryLimits() {
	if _, err := parseMemoryLimit(l.cfg.Limits.TreeMemory, 0); err != nil {
		l.fail("maxTreeMemory", err.Error())
	}
	if _, err := parseMemoryLimit(l.cfg.Limits.ClientMemory, 0); err != nil {
		l.fail("maxClientMemory", err.Error())
	}
}
