package suggest

import "strings"

// maxLength limits the length of a word, because the cost of a comparison is the product of both lengths.
const maxLength = 100

// Nearest returns the name that is most similar to word, or "" if none is similar. It ignores case. A name is similar if it needs one
// edit, or two for a word of more than four characters, or if it starts with word. Of equally similar names, the first is returned.
func Nearest(word string, names []string) string {
	word = strings.ToLower(word)
	typed := []rune(word)
	if len(typed) < 2 || len(typed) > maxLength {
		return ""
	}
	limit := 1
	if len(typed) > 4 {
		limit = 2
	}
	best, bestEdits := "", limit+1
	for _, name := range names {
		lower := strings.ToLower(name)
		edits := limit + 1
		if known := []rune(lower); len(known) <= len(typed)+limit {
			edits = distance(typed, known)
		}
		if strings.HasPrefix(lower, word) {
			edits = min(edits, limit)
		}
		if edits < bestEdits {
			best, bestEdits = name, edits
		}
	}
	return best
}

// distance counts the insertions, deletions, replacements and swaps of adjacent characters that turn a into b.
func distance(a, b []rune) int {
	older, previous, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		older, previous, row = previous, row, older
		row[0] = i
		for j := 1; j <= len(b); j++ {
			replace := previous[j-1]
			if a[i-1] != b[j-1] {
				replace++
			}
			row[j] = min(replace, previous[j]+1, row[j-1]+1)
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				row[j] = min(row[j], older[j-2]+1)
			}
		}
	}
	return row[len(b)]
}
