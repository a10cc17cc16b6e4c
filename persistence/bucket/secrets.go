package bucket

import (
	"bytes"
	"context"
	"fmt"
	"os"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"

	"github.com/troupekeeper/troupe/messages/textfile"
	"github.com/troupekeeper/troupe/persistence/limited"
)

// decodeVariables makes the library read the keys in the environment like all other secrets, and AWS_CA_BUNDLE like all other
// text files. It overrides the library only if that changes a value, so the order of the credential sources stays the same.
func decodeVariables(o *config.LoadOptions) error {
	env, err := config.NewEnvConfig()
	if err != nil {
		return err
	}
	keys := env.Credentials
	for _, secret := range []*string{&keys.AccessKeyID, &keys.SecretAccessKey, &keys.SessionToken} {
		*secret = textfile.TrimSecret(*secret)
	}
	if keys != env.Credentials && keys.HasKeys() {
		o.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) { return keys, nil })
	}
	for _, name := range []string{env.CustomCABundle, env.SharedConfigFile, env.SharedCredentialsFile, env.WebIdentityTokenFilePath,
		os.Getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")} {
		if info, err := os.Stat(name); err == nil && info.Size() > limited.Text { // the library would read all of it
			return fmt.Errorf("read %s: file too large: the maximum is %d bytes", name, limited.Text)
		}
	}
	bundle, unreadable := limited.ReadFile(env.CustomCABundle, limited.Text) // the library reports the error
	if unreadable == nil {
		o.CustomCABundle = bytes.NewReader(textfile.ToUTF8(bundle))
	}
	return nil
}
