//go:build unix

package cli

import (
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/bench/internal/workload"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// acceptUnits makes a numeric flag accept the notation of workload files, such as 200kB, 1_000 or "10 s".
func acceptUnits(flag *pflag.Flag) {
	if flag.Name == "size" || flag.Name == "value" {
		cmdline.ParseWith(flag, workload.ParseBytes)
		flag.Usage += ", or with a unit such as 200kB"
	}
	cmdline.UseNotation(flag)
}
