package operate

import "fmt"

// Count formats a count with an English noun, such as "1 node" or "2 nodes". name is the singular form.
func Count[N int | int64](n N, name string) string {
	if n == 1 {
		return "1 " + name
	}
	return fmt.Sprintf("%d %ss", n, name)
}
