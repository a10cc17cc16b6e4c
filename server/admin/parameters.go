package admin

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages/errcode"
)

// onlyParameters rejects requests with an unknown query parameter. Otherwise a request with a misspelled "dry_run" parameter would
// change data, and a request with a misspelled "member" parameter would act on the wrong server.
func (a *Server) onlyParameters(known []string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query, err := url.ParseQuery(r.URL.RawQuery)
		for key := range query {
			if !slices.Contains(known, key) {
				allowed := "it takes no parameters"
				if len(known) > 0 {
					allowed = "allowed: " + strings.Join(known, ", ")
				}
				err = errcode.UnknownParameter.Mark(fmt.Errorf("%s has no parameter %q; %s", r.URL.Path, key, allowed))
			}
		}
		if err != nil {
			a.fail(w, http.StatusBadRequest, fmt.Errorf("request rejected: %w", err))
			return
		}
		next.ServeHTTP(w, r)
	})
}

// flag parses a boolean query parameter. A parameter without a value is true.
func flag(query url.Values, key string) (bool, error) {
	text := query.Get(key)
	if text == "" {
		return query.Has(key), nil
	}
	on, err := strconv.ParseBool(text)
	if err != nil {
		return false, fmt.Errorf("%s: %q must be true or false", key, text)
	}
	return on, nil
}
