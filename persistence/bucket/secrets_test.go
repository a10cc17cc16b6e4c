package bucket

import (
	"io"
	"testing"

	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/certtest"
)

func TestVariablesAreDecoded(t *testing.T) {
	ca := certtest.New(t, "store")
	t.Setenv("AWS_ACCESS_KEY_ID", "\ufeffid\r")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "key\r\n")
	t.Setenv("AWS_SESSION_TOKEN", "token\n")
	t.Setenv("AWS_CA_BUNDLE", ca.Write("ca.pem", "\ufeff"+certtest.PEM("CERTIFICATE", ca.Certificate.Raw)))
	var o config.LoadOptions
	if err := decodeVariables(&o); err != nil {
		t.Fatal(err)
	}
	keys, err := o.Credentials.Retrieve(t.Context())
	if err != nil || keys.AccessKeyID != "id" || keys.SecretAccessKey != "key" || keys.SessionToken != "token" {
		t.Errorf("%+v, %v", keys, err)
	}
	bundle, err := io.ReadAll(o.CustomCABundle)
	if err != nil || string(bundle) != certtest.PEM("CERTIFICATE", ca.Certificate.Raw) {
		t.Errorf("%q, %v", bundle, err)
	}
}
