package users

import (
	"crypto/fips140"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
)

// Role is a stored user's role for operator commands and the console.
type Role string

// The roles, from lowest to highest. A user with the role None can only log in as a client.
const (
	None     Role = "none"
	Viewer   Role = "viewer"
	Operator Role = "operator"
	Admin    Role = "admin"
)

// Check returns an error unless r is one of the defined roles.
func (r Role) Check() error {
	if r != None && r != Viewer && r != Operator && r != Admin {
		return fmt.Errorf("invalid role %q: use none, viewer, operator or admin", string(r))
	}
	return nil
}

const (
	format           = 1 // of an encoded table
	maxPasswordBytes = 1024
)

// validName excludes the characters that have a meaning in a Kerberos principal, an ACL entry or HTTP basic authentication.
var validName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.-]{0,63}$`)

// Password holds the hexadecimal DIGEST-MD5 secrets of one password.
type Password []string

// NewPassword hashes a user's password. It returns an error if the name or the password is invalid.
func NewPassword(name, password string) (Password, error) {
	if err := CheckName(name); err != nil {
		return nil, err
	}
	switch {
	case fips140.Enforced():
		return nil, errors.New("the passwords of stored users are hashed with MD5, which FIPS 140-only mode forbids: see troupe help fips")
	case password == "":
		return nil, errors.New("the password is empty")
	case len(password) > maxPasswordBytes:
		return nil, fmt.Errorf("the password is longer than %d bytes", maxPasswordBytes)
	case !utf8.ValidString(password) || strings.ContainsFunc(password, unicode.IsControl):
		return nil, errors.New("the password must be one line of UTF-8 text without control characters")
	}
	var p Password
	for _, secret := range digestmd5.Clients.Secrets(name, password) {
		p = append(p, hex.EncodeToString(secret[:]))
	}
	return p, nil
}

// secrets returns nil if p is malformed.
func (p Password) secrets() (list []digestmd5.Secret) {
	for _, text := range p {
		b, err := hex.DecodeString(text)
		if err != nil || len(b) != len(digestmd5.Secret{}) || len(p) > 2 {
			return nil
		}
		list = append(list, digestmd5.Secret(b))
	}
	return list
}

// CheckName returns an error unless a stored user may have the name.
func CheckName(name string) error {
	switch {
	case name == "super":
		return errors.New(`the user name "super" is reserved, because it matches every sasl entry of an ACL`)
	case !validName.MatchString(name):
		return errors.New("invalid user name: use 1 to 64 ASCII letters, digits, '_', '.' and '-', and do not start with '.' or '-'")
	}
	return nil
}

// User is one stored user.
type User struct {
	Name string `json:"name"`
	// ID is random. It distinguishes the user from an earlier one that had the same name.
	ID       string   `json:"id"`
	Role     Role     `json:"role"`
	Password Password `json:"password"`
	Previous Password `json:"previous,omitempty"` // remains valid during a rotation
}

// Table lists the stored users, sorted by name. A nil *Table has no users.
type Table struct {
	Format int    `json:"format"`
	Users  []User `json:"users"`
	// RemovedAdmins has the ids of removed admins, so that a rebuild recognizes an outdated file of initial users.
	RemovedAdmins []string `json:"removed_admins,omitempty"`
}

// Initial returns the contents of a file for the key users.initialFile that defines one user with the admin role.
func Initial(name, password string) ([]byte, error) {
	p, err := NewPassword(name, password)
	if err != nil {
		return nil, err
	}
	return (*Table)(nil).With(User{Name: name, ID: rand.Text(), Role: Admin, Password: p}).Encode()
}

// Parse decodes and validates a table. Its errors contain no secret.
func Parse(text []byte) (*Table, error) {
	var t Table
	if json.Unmarshal(text, &t) != nil {
		return nil, errors.New("invalid list of users: expected the JSON that Troupe writes")
	}
	if t.Format != format {
		return nil, fmt.Errorf("the list of users has the format %d, but this release supports only %d", t.Format, format)
	}
	slices.SortFunc(t.Users, func(a, b User) int { return strings.Compare(a.Name, b.Name) })
	for i, u := range t.Users {
		if err := u.Check(); err != nil {
			return nil, err
		}
		if i > 0 && t.Users[i-1].Name == u.Name {
			return nil, fmt.Errorf("the user %s is listed twice", u.Name)
		}
	}
	return &t, nil
}

// Check returns an error if a field is invalid.
func (u *User) Check() error {
	if err := CheckName(u.Name); err != nil {
		return err
	}
	if u.Password.secrets() == nil || len(u.Previous) > 0 && u.Previous.secrets() == nil {
		return fmt.Errorf("the user %s has a missing or malformed password hash", u.Name)
	}
	return u.Role.Check()
}

// Encode returns the text that Parse reads.
func (t *Table) Encode() ([]byte, error) {
	text, err := json.Marshal(t) //nolint:gosec // the passwords are hashes, and storing them is the purpose
	return append(text, '\n'), err
}

// All returns the users. The caller must not modify them.
func (t *Table) All() []User {
	if t == nil {
		return nil
	}
	return t.Users
}

func (t *Table) search(name string) (int, bool) {
	return slices.BinarySearchFunc(t.All(), name, func(u User, name string) int { return strings.Compare(u.Name, name) })
}

// Find returns the user with a name, and whether it exists.
func (t *Table) Find(name string) (User, bool) {
	if i, ok := t.search(name); ok {
		return t.Users[i], true
	}
	return User{}, false
}

// With returns a copy of t in which u is added or replaces the user of the same name.
func (t *Table) With(u User) *Table {
	next := t.Without(u.Name)
	i, _ := next.search(u.Name)
	next.Users = slices.Insert(next.Users, i, u)
	return next
}

// Without returns a copy of t that lacks the named user.
func (t *Table) Without(name string) *Table {
	next := &Table{Format: format, Users: slices.DeleteFunc(slices.Clone(t.All()), func(u User) bool { return u.Name == name })}
	if t != nil {
		next.RemovedAdmins = t.RemovedAdmins
	}
	return next
}
