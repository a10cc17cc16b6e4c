package operate

import "github.com/troupekeeper/troupe/messages"

// Count is messages.Plural. name is the singular form.
func Count[N int | int64](n N, name string) string { return messages.Plural(n, name) }
