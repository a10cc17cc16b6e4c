package login

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/security/sasl"
	"github.com/troupekeeper/troupe/actors/security/sasl/gssapi"
)

// serverKeytab holds an aes256-cts-hmac-sha1-96 key for zk/one@A, as written by kadmin's ktadd.
const serverKeytab = "0502" + "0000003b" + "0002" + "0001" + "41" + "0002" + "7a6b" + "0003" + "6f6e65" + "00000001" + "00000001" + "02" +
	"0012" + "0020" + "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

const kerberosConf = `
Server {
    com.sun.security.auth.module.Krb5LoginModule required
    useKeyTab=true keyTab="${folder}/zk.keytab" storeKey=true useTicketCache=false principal="zk/one@A";
};
Realmless { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${folder}/zk.keytab" principal="zk/one"; };
Stranger { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${folder}/zk.keytab" principal="zk/two@A"; };
NoFile { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="${folder}/none" principal="zk/one@A"; };
Kinit { com.sun.security.auth.module.Krb5LoginModule required useTicketCache=true ticketCache="${folder}/none"; };
Asks { com.sun.security.auth.module.Krb5LoginModule required principal="ann@A"; };
`

func TestKerberos(t *testing.T) {
	dir := filepath.Dir(write(t, ""))
	keytab, err := hex.DecodeString(serverKeytab)
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{"zk.keytab": keytab, "krb5.conf": []byte("[libdefaults]\ndefault_realm = A\n")} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	o := Options{Path: write(t, kerberosConf), Property: func(string) (string, bool) { return dir, true }}
	o.Kerberos.Conf.File = filepath.Join(dir, "krb5.conf")
	for _, test := range []struct {
		section string
		side    func(Options) (sasl.Mechanism, error)
		err     string
	}{
		{"Server", Server, ""},
		{"Server", Client, ""}, // ensemble members are both server and client
		{"Realmless", Server, ""},
		{"Kinit", Client, ""},
		{"Kinit", Server, `:9: section Kinit: expected useKeyTab=true, keyTab="<path>" and principal=`},
		{"Asks", Client, "or useTicketCache=true to use tickets from kinit"},
		{"Stranger", Server, "has no AES key for zk/two@A (it has keys for zk/one@A)"},
		{"NoFile", Server, "section NoFile: keytab: stat " + dir + "/none: no such file"},
	} {
		o.Section = test.section
		mechanism, err := test.side(o)
		if test.err == "" && (err != nil || mechanism.Name() != gssapi.Name) {
			t.Errorf("%s: %v", test.section, err)
		}
		if test.err != "" && (err == nil || !strings.Contains(err.Error(), test.err)) {
			t.Errorf("%s: %v; want %q", test.section, err, test.err)
		}
	}
}
