package users

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
)

// Change is a request to change one user.
type Change struct {
	Action   string   `json:"action"` // add, passwd or remove
	Name     string   `json:"name"`
	Role     Role     `json:"role,omitempty"`     // empty keeps the role
	Password Password `json:"password,omitempty"` // empty keeps the password
	KeepOld  bool     `json:"keep_old,omitempty"` // the replaced password stays valid
	DropOld  bool     `json:"drop_old,omitempty"` // the password that was kept becomes invalid
	Force    bool     `json:"force,omitempty"`    // the last admin may be removed or demoted, and a password in use may be dropped
}

// Apply returns a copy of t with the change.
func (c *Change) Apply(t *Table) (next *Table, err error) {
	if err := CheckName(c.Name); err != nil {
		return nil, err
	}
	u, exists := t.Find(c.Name)
	switch {
	case c.Action == "add" && exists && slices.Equal(c.Password, u.Password) && (c.Role == "" || c.Role == u.Role):
		return t.With(u), nil
	case c.Action == "add" && exists:
		return nil, fmt.Errorf("the user %s already exists with another password or role: change it with `troupe user passwd`", c.Name)
	case c.Action == "add":
		next, err = c.update(t, User{Name: c.Name, ID: rand.Text(), Role: None})
	case c.Action != "passwd" && c.Action != "remove":
		return nil, errors.New("invalid action: use add, passwd or remove")
	case !exists:
		return nil, fmt.Errorf("there is no stored user %s", c.Name)
	case c.Action == "remove":
		next = t.Without(c.Name)
		if u.Role == Admin && len(next.RemovedAdmins) < maxRemovedAdmins {
			next.RemovedAdmins = append(slices.Clone(next.RemovedAdmins), u.ID)
		}
	default:
		next, err = c.update(t, u)
	}
	if err == nil && t.HasAdmin() && !next.HasAdmin() && !c.Force {
		return nil, fmt.Errorf("%s is the last admin among the stored users: add another admin first, or pass --force", c.Name)
	}
	return next, err
}

// maxRemovedAdmins bounds Table.RemovedAdmins. The earliest are kept, because the initial users are likely among them.
const maxRemovedAdmins = 100

func (c *Change) update(t *Table, u User) (*Table, error) {
	switch {
	case c.DropOld, len(c.Password) > 0 && !c.KeepOld:
		u.Previous = nil
	case len(c.Password) == 0 || slices.Equal(c.Password, u.Password): // repeating a rotation keeps the old password
	case len(u.Previous) > 0:
		return nil, fmt.Errorf("%s already has two passwords: end that rotation with `troupe user passwd %[1]s --drop-old`", c.Name)
	default:
		u.Previous = u.Password
	}
	if len(c.Password) > 0 {
		u.Password = c.Password
	}
	if c.Role != "" {
		u.Role = c.Role
	}
	return t.With(u), u.Check()
}

// HasAdmin reports whether a user has the role Admin.
func (t *Table) HasAdmin() bool {
	return slices.ContainsFunc(t.All(), func(u User) bool { return u.Role == Admin })
}

// Report is the response to a request that lists or changes users. It contains no secret.
type Report struct {
	Users    []Summary `json:"users"`
	Subtrees Subtrees  `json:"subtrees,omitempty"`
	Warnings []string  `json:"warnings,omitempty"`
	Quotas   []Quota   `json:"quotas,omitempty"` // of the subtrees, the fullest first
}

// Quota is the state of one hard limit.
type Quota struct {
	Path  string `json:"path"`
	Unit  string `json:"unit"` // nodes or bytes
	Used  int64  `json:"used"`
	Limit int64  `json:"limit"`
}

// Summary describes one user.
type Summary struct {
	Name      string `json:"name"`
	Role      Role   `json:"role"`
	Passwords int    `json:"passwords"` // 2 during a rotation
}

// Report lists the users.
func (t *Table) Report() Report {
	r := Report{Users: []Summary{}}
	for _, u := range t.All() {
		r.Users = append(r.Users, Summary{Name: u.Name, Role: u.Role, Passwords: 1 + min(len(u.Previous), 1)})
	}
	return r
}
