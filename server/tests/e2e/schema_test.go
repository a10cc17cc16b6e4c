package e2e_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestUndeleteReportsWhyASchemaRejectsANode(t *testing.T) {
	t.Parallel()
	ctx := servertest.Context(t)
	s := servertest.Standalone(t, "stages=schema")
	c := s.Connect()
	for _, node := range [][2]string{{"/app", "1"}, {"/json-schemas", ""}, {"/json-schemas/app", `{"path":"/app","schema":{"minimum":2}}`}} {
		if _, err := c.Create(ctx, node[0], []byte(node[1]), client.Persistent); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Delete(ctx, "/app", -1); err != nil {
		t.Fatal(err)
	}
	body := s.HTTP(http.MethodPost, "/undelete?path=/app", "").Body
	if !strings.Contains(body, "schema /json-schemas/app rejects /app") {
		t.Errorf("the response has no reason: %s", body)
	}
}
