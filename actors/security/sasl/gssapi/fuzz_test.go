package gssapi

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// FuzzReadConf checks that an error in krb5.conf names its line, and that no setting enables an unsupported encryption type.
func FuzzReadConf(f *testing.F) {
	f.Add("[libdefaults]\n default_realm = \"A\\\"\" # x\n ticket_lifetime = 1d 2h\n clockskew = 0x10\n permitted_enctypes = aes -rc4 des\n")
	f.Add("[realms]*\r\nA =\r\n{\r\n kdc* = tcp/a, [::1]\r\n}*\r\n[domain_realm]\n.a = A\nstray")
	file := filepath.Join(f.TempDir(), "krb5.conf")
	f.Fuzz(func(t *testing.T, s string) {
		if bytes.Contains(textfile.ToUTF8([]byte(s)), []byte("include")) {
			return // the input must not select files of this machine
		}
		if err := os.WriteFile(file, []byte(s), 0o600); err != nil {
			t.Fatal(err)
		}
		conf, err := ReadConf(ConfSource{File: file})
		if err != nil {
			if !strings.Contains(err.Error(), file+":") {
				t.Fatalf("the error has no position: %v", err)
			}
			return
		}
		if d := conf.values.LibDefaults; d.TicketLifetime <= 0 || slices.ContainsFunc(d.PermittedEnctypeIDs, unsupported) {
			t.Fatalf("unusable settings: %+v", d)
		}
	})
}

// FuzzUnwrap checks that a signed token yields no message but the one that was signed.
func FuzzUnwrap(f *testing.F) {
	key := types.EncryptionKey{KeyType: etypeID.AES128_CTS_HMAC_SHA1_96, KeyValue: make([]byte, 16)}
	client, server := securityContext{key: key}, securityContext{key: key, acceptor: true}
	token, err := client.wrap(noLayer)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(token)
	f.Fuzz(func(t *testing.T, input []byte) {
		message, err := server.unwrap(input)
		if (err == nil || bytes.Equal(input, token)) && !bytes.Equal(message, noLayer) {
			t.Fatalf("%x yields %x, %v", input, message, err)
		}
	})
}
