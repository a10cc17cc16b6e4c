//go:build unix

package cli

import (
	"fmt"

	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/internal/workload"
)

// unitValue is a flag that also accepts the notation of workload files, such as 200kB, 1_000 or "10 s".
type unitValue[T any] struct {
	pflag.Value
	parse func(string) (T, error)
}

// Set implements pflag.Value.
func (v unitValue[T]) Set(text string) error {
	if v.Value.Set(text) == nil {
		return nil
	}
	parsed, err := v.parse(text)
	if err != nil {
		return err
	}
	return v.Value.Set(fmt.Sprint(parsed))
}

func withUnits[T any](flag *pflag.Flag, parse func(string) (T, error)) {
	flag.Value = unitValue[T]{flag.Value, parse}
}

// acceptUnits makes a numeric flag accept the notation of workload files.
func acceptUnits(flag *pflag.Flag) {
	switch kind := flag.Value.Type(); {
	case flag.Name == "size" || flag.Name == "value":
		withUnits(flag, workload.ParseBytes)
		flag.Usage += ", or with a unit such as 200kB"
	case kind == "int" || kind == "int64":
		withUnits(flag, workload.ParseInt)
	case kind == "float64":
		withUnits(flag, workload.ParseNumber)
	case kind == "duration":
		withUnits(flag, workload.ParseDuration)
	}
}
