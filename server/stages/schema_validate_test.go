package stages

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// checkJSON compiles a schema with the default budget and validates a value. It returns the first error's text, or "".
func checkJSON(schema, value string) string {
	b := &budget{perWrite: 200_000 * step}
	r := parseRule("/s", []byte(`{"path":"/a","schema":`+schema+`}`))
	b.reset()
	b.allow(len(r.source))
	if err := r.compile(b); err != nil {
		return "schema: " + err.Error()
	}
	b.reset()
	b.allow(len(value))
	doc, err := parseJSON([]byte(value))
	if err == nil {
		err = validateDocument(r.compiled, doc, b)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// joined returns the n results of element, separated by commas.
func joined(n int, element func(i int) string) string {
	list := make([]string, n)
	for i := range list {
		list[i] = element(i)
	}
	return strings.Join(list, ",")
}

func repeated(n int, element string) string { return joined(n, func(int) string { return element }) }

// doubling returns a schema that applies leaf 2^levels times.
func doubling(keyword string, levels int, leaf string) string {
	defs := joined(levels, func(i int) string {
		return fmt.Sprintf(`"d%d":{%q:[{"$ref":"#/$defs/d%d"},{"$ref":"#/$defs/d%[3]d"}]}`, i, keyword, i+1)
	})
	return fmt.Sprintf(`{"$ref":"#/$defs/d0","$defs":{%s,"d%d":%s}}`, defs, levels, leaf)
}

func nested(levels int, inner string) string {
	return strings.Repeat("[", levels) + inner + strings.Repeat("]", levels)
}

// shape returns arrays that differ only in their nesting.
func shape(i int) string {
	text := "1e400"
	for bit := range 12 {
		if i>>bit&1 == 0 {
			text = "[]," + text
		} else {
			text = "[" + text + "]"
		}
	}
	return "[" + text + "]"
}

func TestSchemaReasons(t *testing.T) {
	const draft7 = `"$schema":"http://json-schema.org/draft-07/schema#",`
	for _, c := range []struct{ schema, value, want string }{
		{`{"properties":{"a/b":{"items":{"maximum":7}}}}`, `{"a/b":[1,8,9]}`, `the value at "/a~1b/1" violates "maximum"`},
		{`{"required":["port"]}`, `{}`, `the value violates "required": missing property "port"`},
		{`{"type":"integer"}`, `"secret"`, `the value violates "type": expected integer, found string`},
		{`{"enum":["secret"]}`, `"guess"`, `the value violates "enum"`},
		{`{"enum":["a",1]}`, `1.0`, ``},
		{`{"enum":[0,{"a":[10]}]}`, `{"a":[1e1]}`, ``},
		{`{"const":0}`, `-0`, ``},
		{`{"const":"1"}`, `1`, `the value violates "const"`},
		{`{"const":null}`, `[]`, `the value violates "const"`},
		{`{` + draft7 + `"$ref":"#/definitions/a","const":1,"definitions":{"a":true}}`, `2`, ``},
		{`{"anyOf":[false,false,false,false,false,{"const":1}]}`, `1`, ``},
		{`{"anyOf":[false,false,false,false,false,{"const":1}]}`, `2`, `the value violates "anyOf"`},
		{`{"not":{"const":1}}`, `1`, `the value violates "not"`},
		{`{"not":{"const":1}}`, `2`, ``},
		{`{"pattern":"^secret"}`, `"guess"`, `the value violates "pattern"`},
		{`{"format":"ipv4"}`, `"localhost"`, `the value violates "format"`},
		{`{"additionalProperties":false}`, `{"c":1,"b":1}`, `the value violates "additionalProperties": unexpected property "b"`},
		{`{"unevaluatedProperties":false,"allOf":[{"properties":{"a":true}}]}`, `{"a":1,"b":1}`, `the value at "/b" is not allowed`},
		{`{"propertyNames":{"maxLength":1}}`, `{"ab":1}`, `the property name "ab" violates "propertyNames"`},
		{`{"anyOf":[{"type":"null"},{"minimum":3}]}`, `2`, `the value violates "anyOf"`},
		{`{"uniqueItems":true}`, `[{"a":1,"b":[2]},{"b":[2.0],"a":1}]`, `the value violates "uniqueItems"`},
		{`{"uniqueItems":true}`, `[1,-1,"1",[1],[[],1],[[1]],{},[],null,"<nil>",false]`, ``},
		{`{"maximum":9007199254740992}`, `9007199254740993`, `the value violates "maximum"`},
		{`{"items":{"$ref":"#"},"type":"array"}`, nested(maxDepth, ""), ``},
		{`{` + draft7 + `"dependencies":{"a":["b"]}}`, `{"a":1}`, `the value violates "dependencies": missing property "b"`},
		{`true`, `{"a":{"a":1},"b":[{"a":"\ud83d\ude00\\ud800:"}]} `, ``},
		{`true`, `{"a":1,"\u0061":2}`, `invalid JSON at byte 8: duplicate key "a"`},
		{`true`, `{} {}`, `invalid JSON at byte 4: unexpected data after the value`},
		{`true`, `"a\usecret"`, `invalid JSON at byte 3: invalid escape sequence or unpaired surrogate`},
		{`true`, `{`, `invalid JSON: unexpected end of the value`},
		{`true`, "\"\xff\"", `invalid JSON: the value is not valid UTF-8`},
		{`true`, `"\ud800"`, `invalid JSON at byte 2: invalid escape sequence or unpaired surrogate`},
		{`true`, `1e999999999`, `invalid JSON at byte 1: the number's exponent is not between -400 and 400`},
		{`true`, strings.Repeat("9", 101), `invalid JSON at byte 1: the number has more than 100 characters`},
		{`true`, nested(65, ""), `invalid JSON at byte 65: more than 64 levels of nesting`},
	} {
		if got := checkJSON(c.schema, c.value); got != c.want {
			t.Errorf("schema %s, value %s:\n got %s\nwant %s", c.schema, c.value, got, c.want)
		}
	}
}

func TestInvalidSchemas(t *testing.T) {
	file := filepath.Join(t.TempDir(), "schema.json")
	if err := os.WriteFile(file, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	fileURL := url.URL{Scheme: "file", Path: filepath.ToSlash(file)}
	for _, c := range []struct{ schema, want string }{
		{`{"minimum":"1"}`, `"/minimum" violates "type"`},
		{`{"type":"text"}`, `"/type" must be one of [array boolean`},
		{`{"pattern":"(?=a)"}`, `unsupported Perl syntax`},
		{`{"$ref":"#/$defs/none"}`, `not found`},
		{fmt.Sprintf(`{"$ref":%q}`, &fileURL), `cannot load`},
		{fmt.Sprintf(`{"$schema":%q}`, &fileURL), `cannot load`},
		{`{"$ref":"other.json"}`, `cannot load "other.json"`},
		{`{"$ref":"#"}`, `cycle`},
		{`{"$dynamicAnchor":"a","items":{"$dynamicRef":"#a"}}`, `not supported`},
		{`{"allOf":[` + repeated(maxSubschemas, "{}") + `]}`, `the maximum is 2000`},
		{`{"title":"` + strings.Repeat("a", maxRuleBytes) + `"}`, `the maximum is 131072`},
		{`{"properties":{"` + strings.Repeat("a", 2000) + `":{}}}`, `more than 1024 bytes`},
		{`{"allOf":[` + repeated(1000, `{"pattern":"(abcdefgh){1000}"}`) + `]}`, `too many steps`},
		{`{"$schema":"http://json-schema.org/draft-07/schema#","enum":[` + joined(2000, shape) + `]}`, `too many steps`},
		{`true,"paths":1`, `unknown field "paths"`},
		{`true,"allowEmpty":1`, `must be true or false`},
		{`null`, `missing field "schema"`},
	} {
		if got := checkJSON(c.schema, "1"); !strings.HasPrefix(got, "schema: ") || !strings.Contains(got, c.want) {
			t.Errorf("schema %.100s: got %q, want an invalid schema with %q", c.schema, got, c.want)
		}
	}
}

func TestSchemaBudgetStopsExpensiveValidations(t *testing.T) {
	long := `"` + strings.Repeat("a", 100_000) + `"`
	for name, c := range map[string]struct{ schema, value string }{
		"allOf":       {doubling("allOf", 30, `true`), `1`},
		"anyOf":       {doubling("anyOf", 30, `{"type":"null"}`), `1`},
		"enum":        {doubling("anyOf", 12, `{"enum":[[]]}`), `[` + repeated(5000, "1e400") + `]`},
		"recursion":   {`{"allOf":[{"items":{"$ref":"#"}},{"items":{"$ref":"#"}}]}`, nested(60, "")},
		"violations":  {`{"allOf":[` + repeated(900, `{"items":false}`) + `]}`, `[` + repeated(20_000, "0") + `]`},
		"unevaluated": {`{"unevaluatedItems":true,"allOf":[` + repeated(1900, `true`) + `]}`, `[` + repeated(20_000, "0") + `]`},
		"pattern":     {`{"pattern":"(a?){1000}b"}`, long},
		"length":      {doubling("allOf", 14, `{"minLength":1}`), long},
		"regex value": {`{"format":"regex"}`, `"(?i)` + strings.Repeat(`[b-\\x{1e900}]`, 5000) + `"`},
	} {
		t.Run(name, func(t *testing.T) {
			if got := checkJSON(c.schema, c.value); !strings.HasPrefix(got, "validation takes too many steps") {
				t.Errorf("got %q, want an exhausted budget", got)
			}
		})
	}
}

func TestSchemaBudgetAllowsLargeOrdinaryValues(t *testing.T) {
	const label = `[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?`
	servers := joined(15_000, func(i int) string { return fmt.Sprintf(`{"host":"h%d.example.org","port":%d,"role":"b"}`, i, i+1) })
	for name, c := range map[string]struct{ schema, value string }{
		"records": {`{"uniqueItems":true,"items":{"type":"object","required":["host"],"additionalProperties":false,"properties":{
			"host":{"pattern":"^[a-z0-9.]+$"},"port":{"type":"integer","minimum":1},"role":{"enum":["a","b"]}}}}`, `[` + servers + `]`},
		"numbers": {`{"items":{"type":"integer","minimum":0}}`, `[` + repeated(50_000, "1234") + `]`},
		"text":    {`{"pattern":"^[A-Za-z0-9+/=]*$"}`, `"` + strings.Repeat("a", 1_000_000) + `"`},
		"shapes":  {`{"uniqueItems":true}`, `[` + joined(4096, shape) + `]`},
		"hosts":   {`{"items":{"pattern":"^` + label + `(\\.` + label + `)*$"}}`, `[` + repeated(1500, `"host-1.rack-1.dc.example.com"`) + `]`},
		"enum":    {`{"items":{"enum":[` + joined(1000, strconv.Itoa) + `]}}`, `[` + repeated(20_000, "999") + `]`},
		"anyOf": {`{"items":{"anyOf":[` + joined(200, func(i int) string { return fmt.Sprintf(`{"const":%d}`, i) }) + `]}}`,
			`[` + repeated(3000, "5") + `]`},
		"schema": {`{"properties":{` + joined(1900, func(i int) string { return fmt.Sprintf(`"p%d":{"type":"string"}`, i) }) + `}}`, `{}`},
	} {
		t.Run(name, func(t *testing.T) {
			if got := checkJSON(c.schema, c.value); got != "" {
				t.Error(got)
			}
		})
	}
}

func TestSchemaPathPatterns(t *testing.T) {
	paths := []string{"/", "/a", "/ab", "/a/b", "/a/job-01", "/a/b/c", "/b/b"}
	for pattern, want := range map[string]string{
		"/": "/", "/a": "/a", "/*": "/a /ab", "/a*": "/a /ab", "/a/*": "/a/b /a/job-01", "/a/**": "/a/b /a/job-01 /a/b/c",
		"/**": "/a /ab /a/b /a/job-01 /a/b/c /b/b", "/*/b": "/a/b /b/b", "/a/j*-*1": "/a/job-01", "/*/b/**": "/a/b/c", "/a*a": "",
	} {
		var rules ruleSet
		rules.put(parseRule("/s", fmt.Appendf(nil, `{"path":%q,"schema":true}`, pattern)))
		var got []string
		for _, path := range paths {
			for range rules.matching(path) {
				got = append(got, path)
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s matches %v, want %s", pattern, got, want)
		}
	}
	for _, pattern := range []string{"", "a", "/a/", "/a//b", "/**/a", "/a**", "/a/***"} {
		if _, err := parsePattern(pattern); err == nil {
			t.Errorf("the invalid pattern %q was accepted", pattern)
		}
	}
}

func FuzzSchema(f *testing.F) {
	f.Add(`{"items":{"$ref":"#"},"uniqueItems":true,"minimum":1e3}`, `[{"a":"\ud83d\ude00"},-1.5e2]`)
	f.Add(`{"dependentRequired":{"a":["b"]},"patternProperties":{"^a":{"enum":[1]}}}`, `{"a":1}`)
	f.Fuzz(func(t *testing.T, schema, value string) {
		if got := checkJSON(schema, value); strings.HasPrefix(strings.TrimPrefix(got, "schema: "), "internal error") {
			t.Error(got)
		}
	})
}

// FuzzSchemaPattern compares the metered matcher with package regexp.
func FuzzSchemaPattern(f *testing.F) {
	for _, pattern := range []string{
		``, `^$`, `a`, `^a|b$`, `^(a|ab)*c$`, `(?i)^é.`, `(?s)^a.b`, `a.b`, `(?m)^b$`, `\bb\B`, `^a{2,3}$`, `(a*)*b`, `[^a]$`, `^\pL+$`, `x*?`,
		`[^\s\S]`,
	} {
		for _, text := range []string{"", "a", "aa", "aaaa", "ababac", "a\nb", "Éx", "a bc", "\xff"} {
			f.Add(pattern, text)
		}
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		want, err := regexp.Compile(pattern)
		if err != nil {
			return
		}
		got, err := (&budget{left: 1 << 62}).compileRegexp(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // the matcher keeps state between calls
			if got.MatchString(text) != want.MatchString(text) {
				t.Fatalf("%q on %q: want %v", pattern, text, want.MatchString(text))
			}
		}
	})
}

// BenchmarkSchemaStep reports the time of a step for each kind of work. The costs are right if these times are similar.
func BenchmarkSchemaStep(b *testing.B) {
	const label = `[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?`
	list := func(n int, element string) string { return `[` + repeated(n, element) + `]` }
	for name, c := range map[string]struct{ schema, value string }{
		"parse":      {`true`, list(3000, `{"host":"h1.example.org","port":80}`)},
		"hosts":      {`{"items":{"pattern":"^` + label + `(\\.` + label + `)*$"}}`, list(1500, `"host-1.rack-1.dc.example.com"`)},
		"text":       {`{"pattern":"^[A-Za-z0-9+/=]*$"}`, `"` + strings.Repeat("a", 100_000) + `"`},
		"pattern":    {`{"pattern":"(a?){1000}b"}`, `"` + strings.Repeat("a", 10_000) + `"`},
		"enum":       {`{"items":{"enum":[` + joined(100, strconv.Itoa) + `]}}`, list(2000, "5")},
		"fractions":  {`{"items":{"enum":[1.5]}}`, list(2000, "1.5")},
		"numbers":    {`{"items":{"type":"integer","minimum":0}}`, list(10_000, "1234")},
		"records":    {`{"items":{"required":["a"],"properties":{"a":{"type":"string"},"b":{"type":"null"}}}}`, list(3000, `{"a":"x","b":null}`)},
		"unique":     {`{"uniqueItems":true}`, `[` + joined(3000, func(i int) string { return fmt.Sprintf(`{"a":%d,"b":"x"}`, i) }) + `]`},
		"allOf":      {doubling("allOf", 30, `true`), `1`},
		"anyOf":      {doubling("anyOf", 30, `{"type":"null"}`), `1`},
		"violations": {`{"items":false}`, list(20_000, "0")},
	} {
		b.Run(name, func(b *testing.B) {
			work := &budget{perWrite: 200_000 * step}
			work.reset()
			r := parseRule("/s", []byte(`{"path":"/a","schema":`+c.schema+`}`))
			if err := r.compile(work); err != nil {
				b.Fatal(err)
			}
			work.spent = 0
			for b.Loop() {
				work.reset()
				doc, err := parseJSON([]byte(c.value))
				if err != nil {
					b.Fatal(err)
				}
				work.allow(len(c.value))
				_ = validateDocument(r.compiled, doc, work) // some cases exhaust the budget
			}
			b.ReportMetric(float64(b.Elapsed())/float64(work.spent/step), "ns/step")
		})
	}
}
