package pack

import (
	"bytes"
	"reflect"
	"testing"

	"pgregory.net/rapid"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/msgpack"
)

// TestHotMessagesAreTheLibrarys compares the handwritten encoding with the library's, and checks that the library can decode it.
func TestHotMessagesAreTheLibrarys(t *testing.T) {
	hot := 0
	for _, r := range registered {
		typ := reflect.TypeOf(r.zero)
		if hotList(reflect.New(typ).Interface()) == nil {
			continue
		}
		hot++
		t.Run(typ.Name(), func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				msg := pointerTo(genMessage(t, typ))
				got, err := appendHot(nil, hotList(msg))
				if want := msgpack.Append(nil, msg); err != nil || !bytes.Equal(got, want) {
					t.Fatalf("%+v is\n%x, %v, the library writes\n%x", msg, got, err, want)
				}
				read := reflect.New(typ).Interface()
				if err := msgpack.Decode(got, read); err != nil || !bytes.Equal(msgpack.Append(nil, read), got) {
					t.Fatalf("the library reads %+v as %+v, %v", msg, read, err)
				}
			})
		})
	}
	if hot == 0 {
		t.Error("no message is appended by hand")
	}
}

// Each request is sent with its own copy of the client's identities. After decoding, the requests of one client share one copy.
func TestRequestsShareIdentities(t *testing.T) {
	bob := []messages.Identity{{Scheme: "ip", ID: "127.0.0.1"}, {Scheme: "digest", ID: "bob:x"}}
	eve := []messages.Identity{{Scheme: "ip", ID: "127.0.0.1"}, {Scheme: "digest", ID: "eve:x"}}
	sent := messages.Requests{Items: []messages.Request{
		{Identities: bob}, {Identities: bob}, {Identities: eve}, {Identities: eve[:1]}, {}, {Identities: []messages.Identity{}},
		{Identities: bob},
	}}
	frame, err := Encode(nil, &sent)
	if err != nil {
		t.Fatal(err)
	}
	msg, _, err := Decode(frame)
	if err != nil || !reflect.DeepEqual(msg, &sent) {
		t.Fatalf("%+v became %+v, %v", &sent, msg, err)
	}
	if items := msg.(*messages.Requests).Items; &items[0].Identities[0] != &items[1].Identities[0] {
		t.Error("two requests of one client have a list each")
	}
}
