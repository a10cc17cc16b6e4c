package gssapi

import (
	"crypto/fips140"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/types"
)

// encryptions maps the supported encryption types to their key sizes in bytes. Older types are not supported, because they are insecure
// and use a different token format for security layers. FIPS 140-only mode also excludes the first two, which use SHA-1.
var encryptions = map[int32]int{
	etypeID.AES128_CTS_HMAC_SHA1_96:    16,
	etypeID.AES256_CTS_HMAC_SHA1_96:    32,
	etypeID.AES128_CTS_HMAC_SHA256_128: 16,
	etypeID.AES256_CTS_HMAC_SHA384_192: 32,
}

func unsupported(id int32) bool {
	return encryptions[id] == 0 || (fips140.Enforced() && id < etypeID.AES128_CTS_HMAC_SHA256_128)
}

// confounder is the length of the random prefix of every encrypted message.
const confounder = 16

// encryptionName returns a human-readable name for an encryption type.
func encryptionName(id int32) string {
	for _, e := range enctypeNames {
		if e.id == id {
			return e.names[0]
		}
	}
	return fmt.Sprintf("encryption type %d", id)
}

// checkEncryption rejects an unsupported encryption type.
func checkEncryption(id int32) error {
	if unsupported(id) {
		return fmt.Errorf("unsupported key (%s): only aes128-cts and aes256-cts with SHA-1 or SHA-2 are supported (only SHA-2 in FIPS "+
			"140-only mode), even with allow_weak_crypto; check permitted_enctypes in krb5.conf and the keys at the KDC", encryptionName(id))
	}
	return nil
}

// checkKey rejects keys of an unsupported type or length.
func checkKey(key types.EncryptionKey) error {
	if err := checkEncryption(key.KeyType); err != nil {
		return err
	}
	if size := encryptions[key.KeyType]; len(key.KeyValue) != size {
		return fmt.Errorf("invalid %s key: it has %d bytes instead of %d", encryptionName(key.KeyType), len(key.KeyValue), size)
	}
	return nil
}

// newKey returns a random key.
func newKey(encryption int32) types.EncryptionKey {
	key := types.EncryptionKey{KeyType: encryption, KeyValue: make([]byte, encryptions[encryption])}
	_, _ = rand.Read(key.KeyValue) // never fails
	return key
}

// newSequence returns a random initial sequence number. It is kept small because some old peers treat it as a signed 32-bit number.
func newSequence() int64 {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails
	return int64(b[0]&0x3f)<<24 | int64(b[1])<<16 | int64(b[2])<<8 | int64(b[3])
}

// decrypt decrypts data that the peer encrypted with a shared key.
func decrypt(data types.EncryptedData, key types.EncryptionKey, usage uint32) (plain []byte, err error) {
	if err := checkKey(key); err != nil {
		return nil, err
	}
	if data.EType != key.KeyType {
		return nil, fmt.Errorf("the data is encrypted with %s, but the key is for %s", encryptionName(data.EType), encryptionName(key.KeyType))
	}
	encryption, err := crypto.GetEtype(key.KeyType)
	if err != nil {
		return nil, err
	}
	if len(data.Cipher) < confounder+encryption.GetHMACBitLength()/8 {
		return nil, errors.New("ciphertext too short")
	}
	return crypto.DecryptEncPart(data, key, usage)
}

// guard converts a panic in the Kerberos library into an error.
func guard(read func() error) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("unsupported or malformed Kerberos data: %v", reason)
		}
	}()
	return read()
}
