package connect

import (
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/config/properties"
)

// credentials collects the credentials from all sources. Errors never contain them.
func (r *resolver) credentials() error {
	var errs []error
	for i, s := range r.sources {
		if s.foreign {
			continue
		}
		for _, v := range s.get(auth) {
			literal := v.text
			if i > 0 { // a flag is taken literally
				v.text = textfile.TrimSecret(v.text)
			}
			errs = append(errs, r.credential(v, i == 0))
			// A stored ACL may have the hash of a password with its line end, so the client proves that identity too.
			if proof, ok := strings.CutPrefix(literal, digestScheme+":"); ok && literal != v.text && HoldsPassword(digestScheme, proof) {
				r.c.Auth = append(r.c.Auth, client.Auth{Scheme: digestScheme, Auth: []byte(proof)})
			}
		}
		for _, v := range s.get(authFile) {
			errs = append(errs, r.credentialFile(v.text))
		}
		if s.exclusive && len(s.get(auth))+len(s.get(authFile)) > 0 {
			break
		}
	}
	return errors.Join(errs...)
}

func (r *resolver) credentialFile(path string) error {
	s, err := limited.ReadText(path, limited.Text)
	if err != nil {
		return err
	}
	r.checkFile(path)
	for i, line := range properties.Lines(textfile.TrimSecret(s)) {
		if line == "" || line[0] == '#' {
			continue
		}
		if err := r.credential(value{line, fmt.Sprintf("%s:%d", path, i+1)}, false); err != nil {
			return err // a wrong file would have an error in every line
		}
	}
	return nil
}

// credential parses scheme:credential. The shown argument is true if the credential was given on the command line.
func (r *resolver) credential(v value, shown bool) error {
	scheme, proof, ok := strings.Cut(v.text, ":")
	if !ok || scheme == "" || proof == "" {
		return fmt.Errorf("%s: expected scheme:credential, for example digest:user:password", v.place)
	}
	if scheme == digestScheme && !strings.Contains(proof, ":") && r.Ask != nil {
		password, err := r.Ask("Password for " + proof + ": ")
		if err != nil {
			return fmt.Errorf("%s: %w", v.place, err)
		}
		proof += ":" + password
	} else if shown && HoldsPassword(scheme, proof) {
		r.note("%s", CommandLineNote("--auth"))
	}
	r.c.Auth = append(r.c.Auth, client.Auth{Scheme: scheme, Auth: []byte(proof)})
	return nil
}

const digestScheme = messages.SchemeDigest

// HoldsPassword reports whether a credential contains a secret.
func HoldsPassword(scheme, proof string) bool {
	switch scheme {
	case digestScheme:
		_, password, _ := strings.Cut(proof, ":")
		return password != ""
	case "ip", "world", "troupe": // these schemes carry no secret
		return false
	}
	return true
}

// CommandLineNote returns the warning for a password on the command line.
func CommandLineNote(where string) string {
	return where + ": other users of this machine can see the password in the process list; use $TROUPE_AUTH or --auth-file instead, " +
		"or --auth digest:USER to be prompted"
}
