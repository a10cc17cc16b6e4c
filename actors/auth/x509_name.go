package auth

import (
	"encoding/asn1"
	"encoding/hex"
	"fmt"
	"strings"
)

// Distinguished names are formatted like Java's X500Principal.getName() (RFC 2253) and parsed like its constructor. ACLs store these
// names and compare them as strings, so the format must match exactly.

type (
	relativeNameSET []attribute // encoding/asn1 recognizes a SET by the suffix of the type name
	attribute       struct {
		Type  asn1.ObjectIdentifier
		Value asn1.RawValue
	}
)

// writtenTypes lists the attribute types that are formatted as a keyword. All others are formatted as an OID with a hexadecimal value.
var writtenTypes = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.9": "STREET", "2.5.4.10": "O", "2.5.4.11": "OU",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// SubjectName formats a DER-encoded distinguished name, such as a certificate's RawSubject.
func SubjectName(der []byte) (string, error) {
	var parts []relativeNameSET
	rest, err := asn1.Unmarshal(der, &parts)
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("unexpected data at byte %d", len(der)-len(rest))
	}
	if err != nil {
		return "", fmt.Errorf("cannot parse the distinguished name in the certificate: %w", err)
	}
	var b strings.Builder
	for i := len(parts) - 1; i >= 0; i-- {
		for j, a := range parts[i] {
			if j > 0 {
				b.WriteByte('+')
			}
			a.write(&b)
		}
		if i > 0 {
			b.WriteByte(',')
		}
	}
	return b.String(), nil
}

func (a *attribute) write(b *strings.Builder) {
	number := a.Type.String()
	word := writtenTypes[number]
	if word != "" && isText(a.Value) {
		b.WriteString(word + "=")
		escapeValue(b, string([]rune(string(a.Value.Bytes))))
		return
	}
	if word == "" {
		word = number
	}
	b.WriteString(word + "=#" + hex.EncodeToString(a.Value.FullBytes))
}

// isText reports whether Java treats the value as a string.
func isText(v asn1.RawValue) bool {
	switch v.Tag {
	case asn1.TagPrintableString, asn1.TagUTF8String, asn1.TagT61String, asn1.TagIA5String, asn1.TagGeneralString, asn1.TagBMPString:
		return v.Class == asn1.ClassUniversal
	}
	return false
}

func escapeValue(b *strings.Builder, text string) {
	const whitespace = " \r"
	first := len(text) - len(strings.TrimLeft(text, whitespace))
	last := len(strings.TrimRight(text, whitespace))
	for i, r := range text {
		switch {
		case r == 0:
			b.WriteString(`\00`)
			continue
		case i < first, i >= last, strings.ContainsRune(`,=+<>#;"\`, r):
			b.WriteByte('\\')
		}
		b.WriteRune(r)
	}
}

// readTypes lists the attribute keywords that Java accepts.
var readTypes = map[string]bool{
	"CN": true, "C": true, "L": true, "S": true, "ST": true, "O": true, "OU": true, "T": true, "IP": true, "STREET": true, "DC": true,
	"DNQUALIFIER": true, "DNQ": true, "SURNAME": true, "GIVENNAME": true, "INITIALS": true, "GENERATION": true, "EMAIL": true,
	"EMAILADDRESS": true, "UID": true, "SERIALNUMBER": true,
}

// validName reports whether Java can parse text as a distinguished name: type=value pairs separated by commas or semicolons, or by a
// plus sign within one RDN.
func validName(text string) bool {
	for more := text != ""; more; {
		word, rest, ok := strings.Cut(text, "=")
		if !ok || !validType(strings.ToUpper(strings.TrimSpace(word))) {
			return false
		}
		if text, more, ok = skipValue(strings.TrimLeft(rest, " \n")); !ok {
			return false
		}
	}
	return true
}

func validType(word string) bool {
	if readTypes[word] {
		return true
	}
	arcs := strings.Split(strings.TrimPrefix(word, "OID."), ".")
	for _, arc := range arcs {
		if arc == "" || strings.Trim(arc, "0123456789") != "" {
			return false
		}
	}
	first := arcs[0]
	return len(arcs) > 1 && len(first) == 1 && first <= "2" && (first == "2" || len(arcs[1]) == 1 || len(arcs[1]) == 2 && arcs[1] < "40")
}

// skipValue skips a value and the separator after it. The result `more` reports whether there was a separator.
func skipValue(text string) (rest string, more, ok bool) {
	switch {
	case strings.HasPrefix(text, "#"):
		end := strings.IndexAny(text, ",;+")
		if end < 0 {
			end = len(text)
		}
		der, err := hex.DecodeString(strings.TrimSpace(text[1:end]))
		var value asn1.RawValue
		if err != nil {
			return "", false, false
		}
		if left, err := asn1.Unmarshal(der, &value); err != nil || len(left) > 0 {
			return "", false, false
		}
		return text[min(end+1, len(text)):], end < len(text), true
	case strings.HasPrefix(text, `"`):
		return skipQuoted(text[1:])
	}
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case ',', ';', '+':
			return text[i+1:], true, true
		case '<', '>', '"':
			return "", false, false
		case '\\':
			n := escaped(text[i+1:])
			if n == 0 {
				return "", false, false
			}
			i += n
		}
	}
	return "", false, true
}

func skipQuoted(text string) (rest string, more, ok bool) {
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			rest = strings.TrimLeft(text[i+1:], " \n")
			if rest == "" {
				return "", false, true
			}
			return rest[1:], true, strings.ContainsRune(",;+", rune(rest[0]))
		case '\\':
			n := escaped(text[i+1:])
			if n == 0 {
				return "", false, false
			}
			i += n
		}
	}
	return "", false, false
}

// escaped returns the length of the escape sequence that follows a backslash: 2 for two hex digits, 1 for a special character, and 0 if
// the sequence is invalid.
func escaped(text string) int {
	if len(text) >= 2 {
		if _, err := hex.DecodeString(text[:2]); err == nil {
			return 2
		}
	}
	if text != "" && strings.ContainsRune(",=\n+<>#;\\\" ", rune(text[0])) {
		return 1
	}
	return 0
}
