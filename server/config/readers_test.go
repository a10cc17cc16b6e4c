package config

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// doneHere lists the keys that this package consumes itself: it creates the links between servers and the list of stages, reads the
// dynamic configuration file, and derives Metrics.Enabled from the class name.
var doneHere = wordSet(`portUnification ssl.quorum.keyStore.location ssl.quorum.keyStore.type ssl.quorum.keyStore.password
	ssl.quorum.keyStore.passwordPath ssl.quorum.trustStore.location ssl.quorum.trustStore.type ssl.quorum.hostnameVerification
	ssl.quorum.clientHostnameVerification ssl.quorum.clientAuth ssl.quorum.protocol ssl.quorum.enabledProtocols stages audit.enable
	dynamicConfigFile metricsProvider.className electionAlg kerberos.canonicalizeHostNames quorum.auth.server.saslLoginContext
	quorum.auth.learner.saslLoginContext quorum.auth.learner.password quorum.auth.kerberos.servicePrincipal
	paths.relativeTo
	startScripts.strict sslQuorum metricsProvider.ssl.need.client.auth metricsProvider.ssl.want.client.auth sun.security.krb5.principal`)

// TestKeysWithAnEffectAreRead finds keys that are documented as effective although no code outside this package reads their field. A
// field is considered read if an exported method of this package uses it, or if a file that imports this package selects it from its
// group (c.Limits.FrameMax) or from a value that could be the group.
func TestKeysWithAnEffectAreRead(t *testing.T) {
	read := selectedFields(t, "../..")
	for _, key := range keyTable {
		if key.bind == nil || key.unused != "" || doneHere[key.name] {
			continue
		}
		if group, field := fieldOf(t, key); !read[group+"."+field] {
			t.Errorf("%s: nothing reads %s.%s: let it have an effect, or say why it has none (without)", key.name, group, field)
		}
	}
}

// fieldOf returns the names of the field that a key sets and of the Config group that contains the field.
func fieldOf(t *testing.T, key *keyRow) (group, field string) {
	c := &Config{}
	at := key.bind(c)
	root := reflect.ValueOf(c).Elem()
	for i := range root.NumField() {
		if g := root.Field(i); g.Kind() == reflect.Struct {
			for j := range g.NumField() {
				if g.Type().Field(j).IsExported() && g.Field(j).Addr().Interface() == at {
					return root.Type().Field(i).Name, g.Type().Field(j).Name
				}
			}
		}
	}
	t.Fatalf("%s fills no field", key.name)
	return "", ""
}

// usesConfig reports whether a file imports this package, or uses the configuration of a server or of a feature's environment.
func usesConfig(text string) bool {
	return strings.Contains(text, `/server/config"`) || strings.Contains(text, "s.config.") || envConfig.MatchString(text)
}

var envConfig = regexp.MustCompile(`env\.Config\b`)

// selectedFields returns the fields, as Group.Field, that Go files under root read. It excludes this package's tables and validation.
func selectedFields(t *testing.T, root string) map[string]bool {
	read := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && path != root && strings.HasPrefix(d.Name(), ".") {
			return filepath.SkipDir
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		here := filepath.Base(filepath.Dir(path)) == "config"
		if here || usesConfig(string(text)) {
			return selectedIn(path, text, here, read)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func selectedIn(path string, text []byte, here bool, read map[string]bool) error {
	file, err := parser.ParseFile(token.NewFileSet(), path, text, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, decl := range file.Decls {
		f, isFunc := decl.(*ast.FuncDecl)
		if here && (!isFunc || f.Recv == nil || !f.Name.IsExported()) {
			continue
		}
		ast.Inspect(decl, func(n ast.Node) bool {
			if s, ok := n.(*ast.SelectorExpr); ok {
				for _, group := range groupsOf(s.X) {
					read[group+"."+s.Sel.Name] = true
				}
			}
			return true
		})
	}
	return nil
}

// groupsOf returns the Config groups that an expression could refer to: the one that it names, or all of them for a variable.
func groupsOf(x ast.Expr) []string {
	var all []string
	for i, config := 0, reflect.TypeFor[Config](); i < config.NumField(); i++ {
		all = append(all, config.Field(i).Name)
	}
	switch x := x.(type) {
	case *ast.SelectorExpr:
		if slices.Contains(all, x.Sel.Name) {
			return []string{x.Sel.Name}
		}
	case *ast.Ident:
		return all
	}
	return nil
}
