package gssapi

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
)

// ConfSource locates krb5.conf in the same way as Java's system properties.
type ConfSource struct {
	File  string // java.security.krb5.conf; empty means the files in KRB5_CONFIG, or else /etc/krb5.conf
	Realm string // java.security.krb5.realm: the default realm, overriding the file
	KDC   string // java.security.krb5.kdc: KDC hosts of Realm, separated by colons
}

// Conf is a parsed Kerberos configuration. It is immutable.
type Conf struct {
	file   string // used in error messages
	values *config.Config
}

// ReadConf reads krb5.conf and the files that it includes. The default file may be missing, in which case all settings have their
// defaults and no realm has a KDC.
func ReadConf(source ConfSource) (*Conf, error) {
	files, named := []string{source.File}, true
	if source.File == "" {
		files = filepath.SplitList(os.Getenv("KRB5_CONFIG"))
	}
	if len(files) == 0 {
		files, named = []string{"/etc/krb5.conf"}, false
	}
	sections := confSections{}
	for _, file := range files {
		if err := sections.read(file, 0); err != nil && (named || !errors.Is(err, os.ErrNotExist)) {
			return nil, err
		}
	}
	conf := &Conf{file: strings.Join(files, string(filepath.ListSeparator))}
	var unsupported config.UnsupportedDirective
	err := guard(func() (err error) {
		conf.values, err = config.NewFromString(sections.text())
		return err
	})
	if err != nil && !errors.As(err, &unsupported) {
		return nil, fmt.Errorf("%s: %w", conf.file, err)
	}
	if source.Realm != "" {
		conf.values.LibDefaults.DefaultRealm = source.Realm
		if source.KDC != "" {
			realm := config.Realm{Realm: source.Realm}
			for _, host := range strings.Split(source.KDC, ":") {
				realm.KDC = append(realm.KDC, host+":88")
			}
			conf.values.Realms = []config.Realm{realm}
		}
	}
	conf.chooseEncryptions()
	return conf, nil
}

// DefaultRealm returns the realm for principals that do not specify one, or "" if there is none.
func (c *Conf) DefaultRealm() string { return c.values.LibDefaults.DefaultRealm }

// Keytab returns the path of the default keytab.
func (c *Conf) Keytab() string { return c.values.LibDefaults.DefaultKeytabName }

// File returns the paths that were searched for the configuration.
func (c *Conf) File() string { return c.file }

// chooseEncryptions makes the client request only session keys of the types that this package supports. It also adds the SHA-2 types,
// which the library's defaults lack.
func (c *Conf) chooseEncryptions() {
	defaults, usual := &c.values.LibDefaults, config.New().LibDefaults
	sha2 := []int32{etypeID.AES256_CTS_HMAC_SHA384_192, etypeID.AES128_CTS_HMAC_SHA256_128}
	if slices.Equal(defaults.DefaultTktEnctypeIDs, usual.DefaultTktEnctypeIDs) {
		defaults.DefaultTktEnctypeIDs = append(slices.Clone(usual.DefaultTktEnctypeIDs), sha2...)
	}
	if slices.Equal(defaults.DefaultTGSEnctypeIDs, usual.DefaultTGSEnctypeIDs) {
		defaults.DefaultTGSEnctypeIDs = append(slices.Clone(usual.DefaultTGSEnctypeIDs), sha2...)
	}
	defaults.DefaultTGSEnctypeIDs = slices.DeleteFunc(slices.Clone(defaults.DefaultTGSEnctypeIDs), func(id int32) bool {
		_, works := encryptions[id]
		return !works
	})
}

// confSections holds the lines of krb5.conf by section. They are merged here because the library ignores includes and uses only the
// last occurrence of a repeated section.
type confSections map[string][]string

// includeDepth limits nested includes, which stops include cycles.
const includeDepth = 10

var (
	sectionHead = regexp.MustCompile(`^\s*\[([^\]]+)\]`)
	// includedName matches the file names that MIT Kerberos reads from an included directory.
	includedName = regexp.MustCompile(`^([A-Za-z0-9_-]+|[^.].*\.conf)$`)
)

func (s confSections) read(file string, depth int) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("read Kerberos configuration: %w", err)
	}
	section := ""
	for _, line := range strings.Split(string(text), "\n") {
		if head := sectionHead.FindStringSubmatch(line); head != nil {
			section = head[1]
			continue
		}
		words := strings.Fields(line)
		if len(words) != 2 || words[0] != "include" && words[0] != "includedir" {
			if section != "" {
				s[section] = append(s[section], line)
			}
			continue
		}
		if depth == includeDepth {
			return fmt.Errorf("read Kerberos configuration: %s: includes are cyclic or nested too deeply", file)
		}
		included := []string{words[1]}
		if words[0] == "includedir" {
			if included, err = includedFiles(words[1]); err != nil {
				return err
			}
		}
		for _, other := range included {
			if err := s.read(other, depth+1); err != nil {
				return err
			}
		}
	}
	return nil
}

// includedFiles returns the files of an included directory. A missing directory is treated as empty, because OS packages include
// directories that other packages populate.
func includedFiles(dir string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, fmt.Errorf("read Kerberos configuration: %w", err)
	}
	for _, entry := range entries {
		if includedName.MatchString(entry.Name()) && !entry.IsDir() {
			files = append(files, filepath.Join(dir, entry.Name()))
		}
	}
	return files, nil
}

// `text` returns the merged configuration, in which each section occurs once. If a setting is assigned several times, Kerberos
// uses the first value but the library uses the last, so the lines are written in reverse order.
func (s confSections) text() string {
	var b strings.Builder
	for _, section := range []string{"libdefaults", "realms", "domain_realm"} {
		lines := s[section]
		if section != "realms" {
			lines = outermost(lines)
			slices.Reverse(lines)
		}
		fmt.Fprintf(&b, "[%s]\n%s\n", section, strings.Join(lines, "\n"))
	}
	return b.String()
}

// outermost removes the nested settings for individual realms or programs, because the library rejects them.
func outermost(lines []string) (kept []string) {
	depth := 0
	for _, line := range lines {
		opened, closed := strings.Contains(line, "{"), strings.Contains(line, "}")
		if depth == 0 && !opened {
			kept = append(kept, line)
		}
		if opened && !closed {
			depth++
		} else if closed && !opened && depth > 0 {
			depth--
		}
	}
	return kept
}
