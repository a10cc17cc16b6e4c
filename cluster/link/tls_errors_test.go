package link

import (
	"errors"
	"strings"
	"testing"
)

func TestReasonAfterATLSAlert(t *testing.T) {
	l := &Stream{dialled: true, phase: linkGreets}
	for alert, truststore := range map[string]bool{"certificate required": true, "protocol version not supported": false} {
		text := l.Ended(tlsWords(errors.New("remote error: tls: " + alert)))
		if strings.Contains(text, "truststore") != truststore || strings.Contains(text, zooKeeperHint) {
			t.Error(text)
		}
	}
}
