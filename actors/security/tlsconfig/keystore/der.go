package keystore

import (
	"encoding/asn1"
	"encoding/pem"
	"slices"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// AsPEM returns the contents of a file as PEM text in UTF-8. The file is either PEM in any common text encoding, or a concatenation of
// DER-encoded certificates, private keys and CRLs.
func AsPEM(file []byte) []byte {
	if text := fromDER(file); text != nil {
		return text
	}
	return textfile.ToUTF8(file)
}

// fromDER converts DER objects to PEM blocks. It returns nil if the file contains anything else, such as PKCS12.
func fromDER(file []byte) (text []byte) {
	for len(file) > 0 {
		var object asn1.RawValue
		rest, err := asn1.Unmarshal(file, &object)
		if err != nil {
			return nil
		}
		block := asBlocks(object.FullBytes)
		if block == nil {
			return nil
		}
		text, file = append(text, block...), rest
	}
	return text
}

// asBlocks identifies one DER object by its structure, so that a damaged object gets the error of its own parser.
func asBlocks(der []byte) []byte {
	fields := fieldsOf(der)
	if len(fields) < 2 {
		return nil
	}
	kind := "CERTIFICATE"
	switch first := fields[0]; {
	case first.Tag == asn1.TagInteger && len(first.Bytes) == 1 && first.Bytes[0] <= 1: // PKCS12 has version 3
		kind = "PRIVATE KEY"
	case first.Tag != asn1.TagSequence:
		return nil
	case len(fields) == 2:
		kind = "ENCRYPTED PRIVATE KEY"
	case slices.ContainsFunc(fieldsOf(first.FullBytes), isTime): // a certificate nests its dates one level deeper
		kind = "X509 CRL"
	}
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// fieldsOf returns the elements of a sequence, or nil if der is not one.
func fieldsOf(der []byte) (fields []asn1.RawValue) {
	if _, err := asn1.Unmarshal(der, &fields); err != nil {
		return nil
	}
	return fields
}

func isTime(v asn1.RawValue) bool {
	return v.Tag == asn1.TagUTCTime || v.Tag == asn1.TagGeneralizedTime
}
