package main

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/hex"
	"errors"
	"os"

	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/cmd"
)

func main() { os.Exit(cmd.Main(os.Args[1:], stage)) }

var stage = custom.Codec{
	ID: "encrypt", Help: "Stores the values of a subtree encrypted with AES-256-GCM.", Path: "/secret",
	Keys:     []custom.Key{{Name: "secret", Help: "The key: 64 hexadecimal digits, the same on all members."}},
	Validate: func(s custom.Settings) error { _, err := newCipher(s); return err },
	New: func(env *custom.Env) (encode, decode custom.Transform, err error) {
		aead, err := newCipher(env.Settings)
		decode = func(_ string, stored []byte) ([]byte, error) {
			if sealed, ok := bytes.CutPrefix(stored, []byte(marker)); ok {
				return aead.Open(nil, nil, sealed, nil)
			}
			return stored, nil // empty, or written before the stage was enabled
		}
		encode = func(_ string, plain []byte) ([]byte, error) {
			switch {
			case len(plain) == 0:
				return plain, nil
			case bytes.HasPrefix(plain, []byte(marker)):
				return nil, errors.New("the value is already encrypted")
			}
			return aead.Seal([]byte(marker), nil, plain, nil), nil
		}
		return encode, decode, err
	},
}.Spec()

// marker starts each encrypted value. The nonce, the ciphertext and the tag follow.
const marker = "\x00aes-gcm:"

func newCipher(s custom.Settings) (cipher.AEAD, error) {
	key, err := hex.DecodeString(s.Text("secret"))
	if err != nil || len(key) != 32 {
		return nil, &custom.SettingError{Key: "secret", Problem: "needs 64 hexadecimal digits, for example from: openssl rand -hex 32"}
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
