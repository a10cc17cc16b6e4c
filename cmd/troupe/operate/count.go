package operate

import (
	"fmt"

	"github.com/dustin/go-humanize/english"
)

// Count formats a count with an English noun, such as "1 node" or "2 nodes". name is the singular form.
func Count[N int | int64](n N, name string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(int(n), name, ""))
}
