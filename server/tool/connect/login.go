package connect

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/login"
	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/digestmd5"
	"github.com/troupekeeper/troupe/actors/security/sasl/gssapi"
	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// login selects the SASL mechanism. It uses the first source that specifies a mechanism. A source that specifies two mechanisms is an
// error.
func (r *resolver) login() error {
	for _, s := range r.sources {
		if off := s.java["zookeeper.sasl.client"]; strings.EqualFold(off.text, "false") {
			continue
		}
		var found []value
		var mechanism func(value) (sasl.Mechanism, error)
		for _, way := range []struct {
			name string
			make func(value) (sasl.Mechanism, error)
		}{{saslUser, r.digest}, {kerberos, r.kerberos}, {jaas, r.jaas}} {
			if values := s.get(way.name); len(values) > 0 {
				found, mechanism = append(found, values[0]), way.make
			}
		}
		switch {
		case len(found) > 1:
			return fmt.Errorf("%s and %s are mutually exclusive login methods: choose one", found[0].place, found[1].place)
		case len(found) == 0:
			continue
		}
		m, err := mechanism(found[0])
		if s.foreign && errors.Is(err, login.ErrNoSection) {
			return nil // the JVM options are meant for a server
		}
		if s.foreign && err != nil { // zkCli continues anonymously, and then creates nodes without their owner
			return fmt.Errorf("%w. To connect without SASL, add -Dzookeeper.sasl.client=false", err)
		}
		r.c.SASL = m
		return err
	}
	return nil
}

// digest creates a DIGEST-MD5 mechanism, which authenticates without sending the password.
func (r *resolver) digest(user value) (sasl.Mechanism, error) {
	s, err := r.saslPassword(user)
	if err != nil {
		return nil, err
	}
	password := textfile.TrimSecret(s)
	m := &passwordLogin{Mechanism: digestmd5.NewClient(digestmd5.Clients, user.text, password), name: user.text, password: password}
	if strings.HasPrefix(s, "\ufeff") {
		m.fallback = digestmd5.NewClient(digestmd5.Clients, user.text, strings.TrimRight(s, "\r\n"))
	}
	return m, nil
}

// passwordLogin is a SASL mechanism that keeps its password for admin ports, which do not support SASL.
type passwordLogin struct {
	sasl.Mechanism
	name, password string
	fallback       sasl.Mechanism // nil unless the password had a byte order mark
}

// Fallback returns the login that the client tries if this one is rejected, or nil. A stored password may include a byte order mark, which
// the server cannot remove from the hash.
func (m *passwordLogin) Fallback() sasl.Mechanism { return m.fallback }

// saslPassword returns the password as UTF-8, but before textfile.TrimSecret.
func (r *resolver) saslPassword(user value) (string, error) {
	for _, s := range r.sources {
		if files := s.get(saslPrefix + withPasswordFile); len(files) > 0 {
			str, err := limited.ReadFile(files[0].text, limited.Text)
			if err != nil {
				return "", fmt.Errorf("%s: %w", files[0].place, err)
			}
			r.checkFile(files[0].text)
			if bytes.HasPrefix(str, []byte("\ufeff")) { // Fallback needs the mark
				return string(str), nil
			}
			if str, err = textfile.Decode(str); err != nil {
				return "", fmt.Errorf("%s: read %s: %w", files[0].place, files[0].text, err)
			}
			return string(str), nil
		}
		if passwords := s.get(saslPrefix + withPassword); len(passwords) > 0 {
			return passwords[0].text, nil
		}
	}
	if r.Ask == nil {
		return "", fmt.Errorf("%s: no password for %s: set $TROUPE_SASL_PASSWORD or pass --sasl-password-file", user.place, user.text)
	}
	return r.Ask("Password for " + user.text + ": ")
}

// kerberos creates a GSSAPI mechanism that uses the tickets from kinit.
func (r *resolver) kerberos(v value) (sasl.Mechanism, error) {
	on, err := parseBool(v)
	if err != nil || !on {
		return nil, err
	}
	k := r.kerberosOptions()
	conf, err := gssapi.ReadConf(k.Conf)
	if err != nil {
		return nil, err
	}
	return gssapi.NewClient(gssapi.ClientOptions{Conf: conf, Server: k.Servers, ExactHost: k.ExactHost})
}

// kerberosOptions returns the Kerberos settings from the Java properties that zkCli uses.
func (r *resolver) kerberosOptions() login.Kerberos {
	text := func(property string) string {
		v, _ := r.java(property)
		return v.text
	}
	k := login.Kerberos{
		Conf: gssapi.ConfSource{
			File: text("java.security.krb5.conf"), Realm: text("java.security.krb5.realm"), KDC: text("java.security.krb5.kdc"),
		},
		Servers:   text("zookeeper.server.principal"),
		Principal: text("sun.security.krb5.principal"),
		ExactHost: strings.EqualFold(text("zookeeper.sasl.client.canonicalize.hostname"), "false"),
	}
	if name := text("zookeeper.sasl.client.username"); k.Servers == "" && name != "" {
		k.Servers = name + "/_HOST"
	}
	return k
}

// jaas creates the mechanism that a JAAS file describes.
func (r *resolver) jaas(file value) (sasl.Mechanism, error) {
	in, _ := r.first(section)
	m, err := login.Client(login.Options{
		Path: file.text, Section: cmp.Or(in.text, "Client"), Property: r.property, Kerberos: r.kerberosOptions(),
	})
	if err != nil {
		return nil, fmt.Errorf("%s: %w", file.place, err)
	}
	return m, nil
}

// property resolves Java properties for ${name} in a JAAS file.
func (r *resolver) property(name string) (string, bool) {
	if v, ok := r.java(name); ok {
		return v.text, true
	}
	return login.SystemProperty(name)
}
