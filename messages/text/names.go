package text

import (
	"fmt"
	"net"
	"strings"
)

// Server names a member, or a standalone server if the id is 0.
func Server[ID ~uint8](id ID) string {
	if id == 0 {
		return "the server"
	}
	return fmt.Sprintf("server %d", id)
}

// Servers returns a text such as "server 1" or "servers 1, 2".
func Servers[ID ~uint8](ids []ID) string {
	if len(ids) == 1 {
		return "server " + IDs(ids)
	}
	return "servers " + IDs(ids)
}

// IDs separates server ids with commas.
func IDs[ID ~uint8](ids []ID) string {
	text := make([]string, len(ids))
	for i, id := range ids {
		text[i] = fmt.Sprint(id)
	}
	return strings.Join(text, ", ")
}

// Host returns an address without its port, if it has one.
func Host(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// Shorten replaces the text after maxBytes with an ellipsis. It does not split a character.
func Shorten(text string, maxBytes int) string {
	if len(text) <= maxBytes {
		return text
	}
	return strings.ToValidUTF8(text[:maxBytes], "") + "…"
}
