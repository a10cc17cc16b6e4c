package login

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// Users reads the file and returns the DIGEST-MD5 users of the section as name=password.
func Users(o Options) (users []string, err error) {
	text, err := o.read()
	if err != nil {
		return nil, err
	}
	s, err := o.section(text)
	if err != nil {
		return nil, err
	}
	for _, m := range s.Modules {
		for name, value := range m.Options {
			if user, ok := strings.CutPrefix(name, "user_"); ok {
				users = append(users, user+"="+value)
			}
		}
	}
	return users, nil
}

// Fingerprint returns a value by which servers can compare a set of secrets. It has only 16 bits, so that it cannot confirm a guess.
func Fingerprint(secrets []string) string {
	sum := sha256.Sum256([]byte(strings.Join(slices.Compact(slices.Sorted(slices.Values(secrets))), "\x00")))
	return hex.EncodeToString(sum[:2])
}
